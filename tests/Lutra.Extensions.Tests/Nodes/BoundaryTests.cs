using System.Text.RegularExpressions;
using Lutra.Abstractions.Threading;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Nodes;

/// <summary>No exception in the background work of the libraries ends the application.</summary>
public sealed partial class BoundaryTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static readonly string[] Exempt =
    [
        "Lutra.Abstractions/Threading/",

        // These are programs of our own, or run only in them.
        "Lutra.Cli/", "Lutra.Lab/", "Lutra.Simulation/",

        // Its project cannot reference the boundary. Its work item only starts a task.
        "Lutra.Tls/TrustMonitor.cs",
    ];

    // BannedSymbols cannot say this: it has one switch for all bans, which is off in the files of Lutra.Node that start threads.
    [Fact]
    public void The_libraries_start_threads_timers_and_work_items_only_through_the_boundary()
    {
        var source = Path.Combine(Repository.Root(), "src");
        var files = Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(source, path).Replace('\\', '/'))
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal))
            .Where(path => UnguardedStart().IsMatch(File.ReadAllText(Path.Combine(source, path))))
            .ToArray();

        Assert.Contains("Lutra.Abstractions/Threading/Boundary.cs", files);
        Assert.All(files, path => Assert.Contains(Exempt, exempt => path.StartsWith(exempt, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("thread")]
    [InlineData("pool")]
    [InlineData("timer")]
    [InlineData("task")]
    public async Task An_exception_reaches_the_owner_even_if_that_throws_too(string kind)
    {
        var reported = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        var boundary = new Boundary(failure =>
        {
            reported.SetResult(failure);
            throw new IOException("The report fails too.");
        });
        var (time, thrown) = (new FakeTimeProvider(), new InvalidOperationException());
        using var timer = boundary.StartTimer(time, Throw, TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan);

        switch (kind)
        {
            case "thread": boundary.StartThread("faulty", Throw).Join(); break;
            case "pool": boundary.Queue(Throw); break;
            case "timer": time.Advance(TimeSpan.FromSeconds(1)); break;
            default: await boundary.ObserveAsync(Task.Run(Throw)); break;
        }

        Assert.Same(thrown, await reported.Task.WaitAsync(Limit));

        void Throw() => throw thrown;
    }

    [Fact]
    public async Task An_unexpected_exception_in_an_election_does_not_stop_the_host()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        var (builder, service) = (Hosts.Create(), new Announcing());
        var client = new ScriptedClient(node);
        client.Write = (_, send) => client.Writes == 1 ? throw new IOException("Too many open files") : send();
        builder.Services.AddSingleton<ILutraClient>(client).AddSingleton(service);
        builder.Services.AddLeaderService<Announcing>("leaders/short", options => options.RestartDelay = TimeSpan.Zero);
        using var host = builder.Build();
        await host.StartAsync();

        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await service.HasRun.Task.WaitAsync(Limit, stopping);
        Assert.True(client.Writes > 1);
        await host.StopAsync();
    }

    [GeneratedRegex(
        @"new (Thread|Timer)\(|\b(Thread|Timer)\?? \w+ = new\(|\.UnsafeStart\(|\.CreateTimer\(|ThreadPool\.\w*(Queue|RegisterWait)"
        + @"|IThreadPoolWorkItem|async void|GetAwaiter\(\)\.\w*OnCompleted\((?!.*Boundary)")]
    private static partial Regex UnguardedStart();

    private sealed class Announcing : ILeaderService
    {
        public TaskCompletionSource HasRun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            HasRun.TrySetResult();
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
