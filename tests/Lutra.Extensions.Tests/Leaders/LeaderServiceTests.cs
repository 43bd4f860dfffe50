using System.Threading.Channels;
using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Lutra.Extensions.Tests.Leaders;

public sealed class LeaderServiceTests(RunningStore store)
{
    [Fact]
    public async Task One_process_at_a_time_runs_the_service()
    {
        var turns = Channel.CreateUnbounded<Turn>();
        using var first = Start("leaders/one", turns);
        await first.StartAsync();
        var one = await turns.Reader.ReadAsync();

        using var second = Start("leaders/one", turns);
        await second.StartAsync();
        await CandidatesAsync("leaders/one", 2);
        Assert.False(turns.Reader.TryRead(out _));

        await first.StopAsync();
        Assert.True(one.Cancelled.IsCancellationRequested);
        var two = await turns.Reader.ReadAsync();
        Assert.True(two.FencingToken > one.FencingToken);
        await second.StopAsync();
    }

    [Theory]
    [InlineData(true, HealthStatus.Degraded)]
    [InlineData(false, HealthStatus.Healthy)]
    public async Task A_service_that_keeps_failing_degrades_the_health_check(bool fails, HealthStatus expected)
    {
        var (builder, runs) = (Hosts.Create(("Lutra:InMemory", "true")), new Repeated(fails));
        builder.AddLutraNode().Services.AddSingleton(runs).AddHealthChecks().AddLutra(timeout: TimeSpan.FromMinutes(1));
        builder.Services.AddLeaderService<Repeated>("leaders/repeated", options => options.RestartDelay = TimeSpan.Zero);
        using var host = builder.Build();
        await host.StartAsync();
        await Poll.UntilAsync(() => runs.Count > 2);

        var check = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["lutra"];
        Assert.Equal((expected, fails), (check.Status, check.Description?.Contains("in a row: Broken.", StringComparison.Ordinal) == true));
        await host.StopAsync();
    }

    [Fact]
    public async Task The_service_is_cancelled_when_its_lease_ends_and_starts_again()
    {
        var turns = Channel.CreateUnbounded<Turn>();
        using var host = Start("leaders/lost", turns);
        await host.StartAsync();
        var one = await turns.Reader.ReadAsync();

        await store.Node.RevokeLeaseAsync((await store.Node.Elections.LeaderAsync("leaders/lost"))!.Lease);
        var two = await turns.Reader.ReadAsync();
        Assert.True(one.Cancelled.IsCancellationRequested);
        Assert.True(two.FencingToken > one.FencingToken);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_service_that_fails_starts_again()
    {
        var turns = Channel.CreateUnbounded<Turn>();
        using var host = Start("leaders/failing", turns, fails: true);
        await host.StartAsync();
        var (one, two) = (await turns.Reader.ReadAsync(), await turns.Reader.ReadAsync());
        Assert.True(two.FencingToken > one.FencingToken);
        await host.StopAsync();
    }

    private IHost Start(string name, Channel<Turn> turns, bool fails = false)
    {
        var builder = Hosts.Create(("lutra:Endpoints", store.Address), ("lutra:Prefix", ""));
        builder.AddLutraClient("lutra");
        builder.Services.AddSingleton(turns);
        if (fails)
            builder.Services.AddLeaderService<Failing>(name, options => options.RestartDelay = TimeSpan.Zero);
        else
            builder.Services.AddLeaderService<Working>(name, options => options.RestartDelay = TimeSpan.Zero);
        return builder.Build();
    }

    private async Task CandidatesAsync(string name, int count)
    {
        await foreach (var batch in store.Node.WatchAsync($"{name}/"))
        {
            if ((await store.Node.RangeAsync(new RangeOperation(KeyRange.Prefix(System.Text.Encoding.UTF8.GetBytes($"{name}/"))))).Count >= count)
                return;
        }
    }

    public sealed record Turn(long FencingToken, CancellationToken Cancelled);

    private sealed class Working(Channel<Turn> turns) : ILeaderService
    {
        public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            await turns.Writer.WriteAsync(new Turn(leadership.FencingToken, cancellationToken), cancellationToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }

    private sealed class Failing(Channel<Turn> turns) : ILeaderService
    {
        public async Task RunAsync(Leadership leadership, CancellationToken cancellationToken)
        {
            await turns.Writer.WriteAsync(new Turn(leadership.FencingToken, cancellationToken), cancellationToken);
            throw new InvalidOperationException("This service never works.");
        }
    }

    private sealed class Repeated(bool fails) : ILeaderService
    {
        public int Count { get; private set; }

        public Task RunAsync(Leadership leadership, CancellationToken cancellationToken) =>
            ++Count > 0 && fails ? throw new InvalidOperationException("Broken.") : Task.CompletedTask;
    }
}
