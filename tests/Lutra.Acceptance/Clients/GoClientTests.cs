using Lutra.Acceptance.Faults;
using Lutra.Client;

namespace Lutra.Acceptance.Clients;

/// <summary>Connections of etcd's Go client (<c>go/main.go</c>) to nodes that restart or pause.</summary>
public sealed class GoClientTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task A_rolling_restart_under_load_fails_no_write_and_repeats_none()
    {
        var program = Build();

        await using var cluster = await RealCluster.StartAsync(3, ClusterOptions.StableLeader);
        using var go = await StartAsync(program, cluster);
        using var stop = new CancellationTokenSource();
        var writers = (from transport in Enum.GetValues<LutraTransport>()
                       from first in Enumerable.Range(0, cluster.Nodes)
                       select WriteAsync(cluster, transport, first, stop.Token)).ToArray();
        try
        {
            for (var restart = 0; restart < Amount.Of("LUTRA_RESTARTS", Tier.Pick(3, 30)); restart++)
            {
                // Every third restart is that of a follower.
                var node = (await cluster.LeaderAsync() + (restart % 3 == 1 ? 1 : 0)) % cluster.Nodes;
                cluster.Process(node).Terminate();
                await cluster.Process(node).ExitedAsync(Timeout);
                Assert.True(cluster.Process(node).ExitCode == 0, cluster.Output);
                cluster.Start(node);
                await cluster.ReadyAsync(node);
            }
        }
        finally
        {
            await stop.CancelAsync();
            go.EndInput();
        }

        await Task.WhenAll(writers);
        await FinishAsync(go);
        Assert.Contains($"\n{(await cluster.Client.GetAsync("go"))?.Version} writes", go.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_connection_survives_random_deadlines_and_pauses_of_the_node()
    {
        var program = Build();
        var calls = Amount.Of("LUTRA_SOAK_CALLS", Tier.Pick(10_000, 1_000_000));
        var random = new Random(Amount.Seed);
        await using var cluster = await RealCluster.StartAsync(1);
        using var go = await StartAsync(program, cluster, $"-soak={calls}", $"-seed={Amount.Seed}");
        var pauses = 0;
        for (; !go.HasExited; pauses++)
        {
            cluster.Process(0).Pause();
            await Task.Delay(random.Next(10, 300));
            cluster.Process(0).Continue();
            await Task.Delay(random.Next(100, 1500));
        }

        output.WriteLine($"{pauses} pauses");
        await FinishAsync(go);
        Assert.Matches($@"{calls} calls, [1-9]\d* expired, 1 connection", go.Output);
    }

    private static string Build() =>
        GoProgram.Build(Path.Combine(Repository.Root(), "tests", "Lutra.Acceptance", "Clients", "go", "main.go"), "go-client");

    private static async Task<LutraProcess> StartAsync(string program, RealCluster cluster, params string[] more)
    {
        var go = LutraProcess.Run([program, $"-endpoints={string.Join(',', cluster.Urls.Select(url => url.Authority))}", .. more]);
        await go.UntilOutputAsync("started");
        return go;
    }

    private async Task FinishAsync(LutraProcess go)
    {
        await go.ExitedAsync(Timeout);
        output.WriteLine(go.Output);
        Assert.True(go.ExitCode == 0, go.Output);
    }

    /// <summary>Writes with Lutra's client, without idempotency keys, beginning at node <paramref name="first"/>.</summary>
    private async Task WriteAsync(RealCluster cluster, LutraTransport transport, int first, CancellationToken stop)
    {
        await using var client = new LutraClient(
            new LutraClientOptions { Endpoints = [.. cluster.Urls.Skip(first), .. cluster.Urls.Take(first)], Transport = transport, Timeout = Timeout });
        var (key, written) = ($"{transport}/{first}", 0L);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async _ =>
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref written))
                await client.PutAsync(key, "value", cancellationToken: CancellationToken.None);
        }));
        output.WriteLine($"{key}: {written} writes");
        Assert.Equal(written, (await client.GetAsync(key, cancellationToken: CancellationToken.None))?.Version);
    }
}
