using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>The application's code cannot hold up its node.</summary>
public sealed class HostIsolationTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Theory]
    [CheckTier]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_elect_serve_and_stop_while_their_log_sink_hangs_or_throws(bool throws)
    {
        using var replicas = new Replicas(3);
        using var sink = new BrokenSink(throws);
        string[] addresses = [.. replicas.Addresses.Select(_ => $"localhost:{LoopbackPorts.Next()}")];
        var hosts = await replicas.StartAsync((at, builder) =>
        {
            builder.Configuration["Lutra:ClientAddress"] = addresses[at];
            builder.Logging.AddProvider(sink).AddFilter("Microsoft", LogLevel.None);
        }).WaitAsync(Patience);
        await Task.WhenAll(hosts.Select(host => NodeOf(host).WaitUntilReadyAsync())).WaitAsync(Patience);

        await NodeOf(hosts[0]).MoveLeaderAsync("1");
        await hosts[0].StopAsync().WaitAsync(Patience);
        await NodeOf(hosts[1]).PutAsync("name", "otter");
        using var http = new HttpClient { BaseAddress = new Uri($"http://{addresses[2]}") };
        Assert.Contains("otter", await http.GetStringAsync("key/name"), StringComparison.Ordinal);
        Assert.Matches($"\nlutra_log_dropped_total {(throws ? "[1-9]" : "0")}", await http.GetStringAsync("metrics"));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task Leader_services_jobs_and_caches_work_while_the_log_sink_hangs_or_throws(bool hasNode, bool throws)
    {
        await using var outside = await LutraNode.StartInMemoryAsync();
        using var sink = new BrokenSink(throws);
        var work = new Work();
        var builder = Hosts.Create(("Lutra:InMemory", "true"));
        builder.Logging.AddProvider(sink).AddFilter("Microsoft", LogLevel.None);
        if (hasNode)
            builder.AddLutraNode();
        else
            builder.Services.AddSingleton<ILutraClient>(outside);
        builder.Services.AddSingleton(work).AddLeaderService<Work>("leader").AddScheduledJob<Work>("job", TimeSpan.FromDays(1));
        builder.Services.AddLutraHybridCache();
        using var host = builder.Build();
        await host.StartAsync();

        await Task.WhenAll(work.Led.Task, work.Ran.Task).WaitAsync(Patience);

        // The cache logs that this key is too long.
        var cache = host.Services.GetRequiredService<HybridCache>();
        var reading = Task.Run(async () => await cache.GetOrCreateAsync(new string('k', 5000), _ => ValueTask.FromResult("otter")));
        Assert.Equal("otter", await reading.WaitAsync(Patience));
        Assert.False(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        await host.StopAsync().WaitAsync(Patience);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_state_machine_reports_a_problem_and_stops_while_the_log_sink_hangs_or_throws(bool throws)
    {
        using var sink = new BrokenSink(throws);
        var reported = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Hosts.Create(("Lutra:InMemory", "true"));
        builder.Logging.AddProvider(sink).AddFilter("Microsoft", LogLevel.None);
        builder.AddLutraNode();
        builder.Services.AddStateMachine<Sum, int, int>(
            "sum/", options => options.OnProblem = problem => reported.TrySetResult(problem.Message));
        using var host = builder.Build();
        await NodeOf(host).PutAsync("sum/foreign", "otter");
        await host.StartAsync();

        Assert.Contains("cannot go on", await reported.Task.WaitAsync(Patience), StringComparison.Ordinal);
        await host.StopAsync().WaitAsync(Patience);
    }

    [Fact]
    [CheckTier]
    public async Task A_callback_of_a_lost_lease_does_not_hold_the_host_beyond_its_overtime()
    {
        var builder = Hosts.Create(("Lutra:InMemory", "true"));
        builder.AddLutraNode();
        using var host = builder.Build();
        await host.StartAsync();
        await using var lease = await HeldLease.GrantAsync(NodeOf(host));
        var released = new TaskCompletionSource();
        lease.Lost.Register(released.Task.Wait);
        try
        {
            await host.StopAsync(new CancellationToken(canceled: true)).WaitAsync(Patience);
            Assert.True(lease.Lost.IsCancellationRequested);
        }
        finally
        {
            released.SetResult();
        }
    }

    private static LutraNode NodeOf(IHost host) => host.Services.GetRequiredService<LutraNode>();

    private sealed class Sum : IStateMachine<int, int>
    {
        public int Total { get; set; }

        public int Apply(int command, CommandContext context) => Total += command;
    }

    private sealed class Work : ILeaderService, IScheduledJob
    {
        public TaskCompletionSource Led { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ran { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken) => Task.FromResult(Led.TrySetResult());

        public Task RunAsync(ScheduledRun run, CancellationToken cancellationToken) => Task.FromResult(Ran.TrySetResult());
    }

    private sealed class BrokenSink(bool throws) : ILoggerProvider, ILogger
    {
        private readonly TaskCompletionSource disposed = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (throws)
                throw new IOException("The log server is down.");
            disposed.Task.Wait();
        }

        public void Dispose() => disposed.TrySetResult();
    }
}
