using Lutra.Client;

namespace Lutra.Acceptance.Clients;

/// <summary>Watches of a key that was last changed before the compacted revision, while their only node restarts.</summary>
public sealed class QuietWatchTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(LutraTransport.Grpc)]
    [InlineData(LutraTransport.Rest)]
    public async Task Our_client_survives_a_kill_but_reports_a_real_gap(LutraTransport transport)
    {
        await using var cluster = await RealCluster.StartAsync(1);
        await using var client = new LutraClient(
            new LutraClientOptions { Endpoints = [cluster.Urls[0]], Transport = transport, Timeout = Timeout });
        using var timeout = new CancellationTokenSource(Timeout);
        await using var watch = client.WatchAsync(new(KeyRange.Single("quiet"u8.ToArray()))).GetAsyncEnumerator(timeout.Token);
        await watch.MoveNextAsync();
        var next = watch.MoveNextAsync().AsTask();
        await CompactAmidWritesAsync(cluster);

        cluster.Process(0).Kill();
        await RestartAsync(cluster);
        var put = await cluster.Client.PutAsync("quiet", "seen");
        await next;
        Assert.Equal(put.Revision, Assert.Single(watch.Current.Events).Current.ModRevision);

        // The watch reconnects only when it is read, so it misses this change.
        cluster.Process(0).Kill();
        await RestartAsync(cluster);
        await cluster.Client.PutAsync("quiet", "missed");
        await CompactAmidWritesAsync(cluster);
        Assert.Equal(LutraError.Compacted, (await Assert.ThrowsAsync<LutraException>(() => watch.MoveNextAsync().AsTask())).Error);
    }

    [Fact]
    public async Task The_Go_client_survives_restarts_and_repeats_no_event()
    {
        Tools.Require("etcdctl");
        await using var cluster = await RealCluster.StartAsync(1);
        using var etcdctl = LutraProcess.Run(["etcdctl", $"--endpoints={cluster.Urls[0].Authority}", "watch", "quiet", "--rev=1"]);
        await ChangeAsync("first");
        await CompactAmidWritesAsync(cluster);
        foreach (var value in (string[])["second", "third"])
        {
            cluster.Process(0).Terminate();
            await RestartAsync(cluster);
            await ChangeAsync(value);
        }

        Assert.Equal(3, etcdctl.Output.AsSpan().Count("PUT"));

        async Task ChangeAsync(string value)
        {
            await cluster.Client.PutAsync("quiet", value);
            await etcdctl.UntilOutputAsync(value);
        }
    }

    private static async Task CompactAmidWritesAsync(RealCluster cluster)
    {
        for (var write = 0; write < 100; write++)
        {
            var put = await cluster.Client.PutAsync("other", "");
            if (write == 10)
                await cluster.Client.CompactAsync(put.Revision);
        }
    }

    private static async Task RestartAsync(RealCluster cluster)
    {
        await cluster.Process(0).ExitedAsync(Timeout);
        cluster.Start(0);
        await cluster.ReadyAsync(0);
    }
}
