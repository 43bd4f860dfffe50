using System.Text;
using Lutra.Storage.Files;

namespace Lutra.Node.Tests.Embedding;

/// <summary>Replicas within one program, with real sockets and files.</summary>
public sealed class EmbeddedNodesTests : IAsyncLifetime
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-embedded-").FullName;
    private readonly List<LutraNode> started = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in started)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Three_nodes_in_one_process_make_a_cluster_that_outlives_one_of_them()
    {
        var addresses = Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}").ToArray();
        var nodes = new List<LutraNode>();
        for (var at = 0; at < 3; at++)
            nodes.Add(await StartAsync($"{at + 1}", addresses[at], addresses));
        await Task.WhenAll(nodes.Select(node => node.WaitUntilReadyAsync()));

        await nodes[0].PutAsync("name", "otter");
        foreach (var node in nodes)
            Assert.Equal("otter", Encoding.UTF8.GetString((await node.GetAsync("name"))!.Value.Span));

        await nodes[0].StopAsync();
        await nodes[1].PutAsync("name", "still here");
        Assert.Equal("still here", Encoding.UTF8.GetString((await nodes[2].GetAsync("name"))!.Value.Span));
        Assert.Equal(3, (await nodes[1].MembersAsync()).Members.Length);
    }

    [Fact]
    public async Task A_node_writes_reads_and_watches_while_its_disk_stands_still()
    {
        using var running = new ManualResetEventSlim(initialState: true);
        var addresses = Enumerable.Range(0, 3).Select(_ => $"localhost:{LoopbackPorts.Next()}").ToArray();
        await StartAsync("1", addresses[0], addresses);
        await StartAsync("2", addresses[1], addresses);
        var slow = await StartAsync("3", addresses[2], addresses, new StallingFiles(new OsFiles(Path.Combine(folder, "3")), running));
        await Task.WhenAll(started.Select(node => node.WaitUntilReadyAsync()));

        // A new term does wait for the disk, and a busy machine may cause one.
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await slow.WaitUntilReadyAsync();
                var before = await slow.PutAsync("name", "before");
                running.Reset();
                await slow.PutAsync("name", "otter").AsTask().WaitAsync(TimeSpan.FromSeconds(10));
                Assert.Equal("otter", (await slow.GetAsync("name").AsTask().WaitAsync(TimeSpan.FromSeconds(5)))!.Text());
                var changes = slow.WatchAsync(new WatchOperation(KeyRange.All, before.Revision)).SelectMany(batch => batch.Events);
                Assert.True(await changes.AnyAsync(change => change.Current.Text() == "otter"));
                break;
            }
            catch (Exception failure) when (failure is TimeoutException or LutraException && attempt < 3)
            {
                // The next attempt decides.
            }
            finally
            {
                running.Set();
            }
        }

        await slow.StopAsync();
    }

    [Fact]
    public async Task A_node_alone_needs_no_listener_and_finds_its_data_again()
    {
        for (var round = 0; round < 3; round++)
        {
            await using var node = await StartAsync("1", "localhost:2379", []);
            await node.WaitUntilReadyAsync();
            Assert.Equal(round == 0, await node.GetAsync("name") is null);
            await node.PutAsync("name", "otter");
        }
    }

    [Fact]
    public async Task A_node_that_was_stopped_says_so()
    {
        var node = await StartAsync("1", "localhost:2379", []);
        await node.WaitUntilReadyAsync();
        await node.StopAsync();
        Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(() => node.PutAsync("name", "otter").AsTask())).Error);
        Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(() => node.GetAsync("name").AsTask())).Error);
        await node.StopAsync();
    }

    [Fact]
    public async Task A_node_exists_before_it_starts()
    {
        await using var node = LutraNode.Create(new LutraNodeOptions { Directory = folder });
        Assert.Null(node.Standing);
        Assert.Equal(LutraError.Unavailable, (await Assert.ThrowsAsync<LutraException>(async () => await node.PutAsync("name", "otter"))).Error);

        var ready = node.WaitUntilReadyAsync();
        await node.StartAsync(CancellationToken.None);
        await node.StartAsync(CancellationToken.None);
        await ready;
        await node.PutAsync("name", "otter");
        await node.StopAsync();
        await node.Stopped;
    }

    [Fact]
    public async Task A_node_that_was_stopped_before_its_start_does_not_start()
    {
        var node = LutraNode.Create(new LutraNodeOptions { Directory = folder });
        await node.StopAsync();
        await node.Stopped;
        Assert.Equal(LutraError.Stopped, (await Assert.ThrowsAsync<LutraException>(() => node.StartAsync(CancellationToken.None))).Error);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder));
    }

    [Fact]
    public async Task A_put_with_a_time_to_live_costs_one_disk_write()
    {
        const int Puts = 50;
        var node = await StartAsync("1", "localhost:2379", []);
        await node.WaitUntilReadyAsync();
        await node.PutAsync("name", "otter");
        var before = (await node.ReportAsync(TimeSpan.FromMinutes(1))).LogSync.Count;
        for (var number = 0; number < Puts; number++)
            await node.PutAsync($"{number}", "otter", TimeSpan.FromHours(1));
        var after = (await node.ReportAsync(TimeSpan.FromMinutes(1))).LogSync.Count;

        // The node itself may also write now and then.
        Assert.InRange(after - before, 1, Puts + (Puts / 10));
    }

    [Fact]
    public async Task Who_stops_waiting_leaves_the_write_to_itself()
    {
        var node = await StartAsync("1", "localhost:2379", []);
        await node.WaitUntilReadyAsync();
        for (var number = 0; number < 100; number++)
        {
            using var cancelled = new CancellationTokenSource();
            var put = node.PutAsync("name", $"{number}", cancellationToken: cancelled.Token).AsTask();
            await cancelled.CancelAsync();
            try
            {
                await put;
            }
            catch (OperationCanceledException)
            {
                // The write continues, and the node stays healthy.
            }
        }

        await node.PutAsync("last", "otter");
        Assert.Equal("99", Encoding.UTF8.GetString((await node.GetAsync("name"))!.Value.Span));
    }

    [Fact]
    public async Task Options_that_cannot_be_are_told_all_at_once()
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(() => LutraNode.StartAsync(
            new LutraNodeOptions { Directory = "", HeartbeatIntervalMillis = 1, ElectionTimeoutMillis = 2 }));
        Assert.Contains("Directory is", refused.Message, StringComparison.Ordinal);
        Assert.Contains("HeartbeatInterval is 1", refused.Message, StringComparison.Ordinal);
        Assert.Contains("ElectionTimeout is 2", refused.Message, StringComparison.Ordinal);
    }

    private async Task<LutraNode> StartAsync(string label, string address, string[] peers, IFiles? files = null)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = label,
            Directory = folder,
            Address = address,
            Peers = peers,
            ListenForPeers = peers.Length > 0,
            SegmentSizeBytes = 8 * 1024 * 1024,
            RequestTimeoutMillis = 120_000,
            Tuning = new() { Files = files },
        });
        started.Add(node);
        return node;
    }
}
