using System.Net.NetworkInformation;
using System.Text;

namespace Lutra.Node.Tests.Embedding;

/// <summary>
/// A table that was damaged while the node was down, and that a reader finds first. With real files, where readers have their own threads.
/// </summary>
public sealed class DamagedTableTests : IDisposable
{
    // So few tables that no merge reads them before the test does.
    private const int Keys = 250;
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-embedded-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    public enum Reading
    {
        Range,
        Snapshot,
        Watch,
    }

    [Theory]
    [InlineData(Reading.Range)]
    [InlineData(Reading.Snapshot)]
    [InlineData(Reading.Watch)]
    public async Task D04_a_reader_that_meets_damage_nobody_can_heal_is_told_so_and_the_node_serves_the_rest(Reading reading)
    {
        await FillAsync(segmentBytes: 128 * 1024, untilLogIsCut: true);
        await DamageTablesAsync();
        await using var damaged = await StartAsync(segmentBytes: 128 * 1024);
        var refused = await Assert.ThrowsAsync<LutraException>(() => ReadAsync(damaged, reading));
        Assert.Equal(LutraError.Corrupt, refused.Error);
        Assert.Contains(".table", refused.Message, StringComparison.Ordinal);
        Assert.NotNull(await damaged.GetAsync($"key {Keys - 1}"));
        Assert.Contains(".table", (await damaged.StatusAsync()).Health, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_node_refuses_a_put_that_it_could_not_apply_and_goes_on()
    {
        await FillAsync(segmentBytes: 128 * 1024, untilLogIsCut: true);
        await DamageTablesAsync();
        await using var node = await StartAsync(segmentBytes: 128 * 1024);
        var refused = await Assert.ThrowsAsync<LutraException>(() => PutAllAsync(node));
        Assert.Equal(LutraError.Corrupt, refused.Error);
        await node.PutAsync($"key {Keys - 1}", "new");
    }

    // The applier would do without them, but a replay of the log would not.
    [Fact]
    public async Task A_single_node_also_checks_the_blocks_of_keys_that_it_has_just_used()
    {
        await using var node = await StartAsync(segmentBytes: 128 * 1024);
        await PutAllAsync(node);
        await UntilLogIsCutAsync(node);
        var cache = await node.Host.Ask(static (loop, _) => loop.Replica!.Tables.Cache, TestContext.Current.CancellationToken);
        var before = cache.Misses.Value;
        await PutAllAsync(node);

        // The keys fill 30 blocks.
        Assert.InRange(cache.Misses.Value - before, 10, long.MaxValue);
    }

    [Fact]
    public async Task D14_a_lone_node_whose_log_has_everything_builds_its_tables_anew()
    {
        await FillAsync(segmentBytes: 4 * 1024 * 1024);
        await DamageTablesAsync();
        await using var node = await StartAsync(segmentBytes: 4 * 1024 * 1024);
        var refused = await Assert.ThrowsAsync<LutraException>(() => ReadAsync(node, Reading.Range));
        Assert.Equal(LutraError.Unavailable, refused.Error);
        while (true)
        {
            try
            {
                var all = await node.RangeAsync(new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes("key "))));
                Assert.Equal(Keys, all.KeyValues.Length);
                return;
            }
            catch (LutraException notYet) when (notYet.Error is LutraError.Unavailable or LutraError.Stopped)
            {
                await Task.Yield();
            }
        }
    }

    [Fact]
    public async Task A_watch_resumes_when_the_tables_have_been_rebuilt()
    {
        await FillAsync(segmentBytes: 4 * 1024 * 1024);
        await DamageTablesAsync();
        await using var node = await StartAsync(segmentBytes: 4 * 1024 * 1024);
        var keys = node.WatchAsync(new WatchOperation(KeyRange.All, new Revision(1))).SelectMany(batch => batch.Events).Select(change => change.Current.KeyText());
        Assert.Equal(Enumerable.Range(0, Keys).Select(key => $"key {key:000}"), await keys.Take(Keys).ToArrayAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_single_node_flushes_when_it_stops_unless_the_drain_has_used_up_the_time(bool drains)
    {
        await FillAsync(segmentBytes: 128 * 1024, untilLogIsCut: true);
        var port = LoopbackPorts.Next();
        await using var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            Address = "localhost:2379",
            ListenForPeers = true,
            PeerListenAddress = $"127.0.0.1:{port}",
            SegmentSizeBytes = 4 << 20,
            RequestTimeoutMillis = 120_000,
        });
        await node.WaitUntilReadyAsync();
        await node.PutAsync("last", "1");
        var loop = await node.Host.Ask(static (loop, _) => loop, TestContext.Current.CancellationToken);
        var tables = loop.Replica!.Tables;
        var applied = tables.Applied.Index;

        // The port closes after the drain and the flush.
        bool IsClosed() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().All(listener => listener.Port != port);
        if (!drains)
            loop.Post(() => SpinWait.SpinUntil(IsClosed, TimeSpan.FromMinutes(1)));
        await node.StopAsync(drains ? 60_000 : 300);

        Assert.Equal(drains, tables.Durable.Index >= applied);
    }

    /// <param name="untilLogIsCut">Waits until the log no longer begins with the first entry, so that the tables cannot be built anew from it.</param>
    private async Task FillAsync(int segmentBytes, bool untilLogIsCut = false)
    {
        await using var node = await StartAsync(segmentBytes);
        await PutAllAsync(node);
        if (untilLogIsCut)
            await UntilLogIsCutAsync(node);
    }

    private static async Task PutAllAsync(LutraNode node)
    {
        for (var key = 0; key < Keys; key++)
            await node.PutAsync($"key {key:000}", Incompressible.Text(1000));
    }

    private static Task UntilLogIsCutAsync(LutraNode node) =>
        Poll.UntilAsync(async () => (await node.ReportAsync(TimeSpan.FromMinutes(1))).State is { LogStartIndex: > 0 });

    private async Task DamageTablesAsync()
    {
        foreach (var table in Directory.GetFiles(folder, "*.table", SearchOption.AllDirectories))
        {
            // Blocks of entries, except the first and the last ones, in which a starting node reads its state and its newest stamp.
            var bytes = await File.ReadAllBytesAsync(table, TestContext.Current.CancellationToken);
            for (var place = 10_000; place < bytes.Length - 20_000; place += 1000)
                bytes[place] ^= 1;
            await File.WriteAllBytesAsync(table, bytes, TestContext.Current.CancellationToken);
        }
    }

    private static async Task ReadAsync(LutraNode node, Reading reading)
    {
        switch (reading)
        {
            case Reading.Range:
                await node.RangeAsync(new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes("key "))));
                break;
            case Reading.Snapshot:
                await foreach (var _ in node.SnapshotAsync())
                {
                    // Reads to the end.
                }

                break;
            default:
                await foreach (var _ in node.WatchAsync(new WatchOperation(KeyRange.All, new Revision(1))))
                {
                    // Reads until it fails.
                }

                break;
        }
    }

    private async Task<LutraNode> StartAsync(int segmentBytes)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = folder,
            MemtableBytes = 64 * 1024,
            SegmentSizeBytes = segmentBytes,
            Address = "localhost:2379",
            RequestTimeoutMillis = 120_000,
        });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
