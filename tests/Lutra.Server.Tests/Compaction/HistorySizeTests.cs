using System.Diagnostics;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;

namespace Lutra.Server.Tests.Compaction;

public sealed class HistorySizeTests
{
    private const int LimitBytes = 1 << 20;

    private static readonly NodeTuning Quick = new()
    {
        HistoryMinimum = TimeSpan.FromMilliseconds(200),
        HistoryCheckInterval = TimeSpan.FromMilliseconds(100),
        HistoryWarningBytes = 200_000,
    };

    private static readonly LutraNodeOptions Limited = new()
    {
        InMemory = true,
        MemtableBytes = 64 * 1024,
        RequestTimeoutMillis = 120_000,
        HistoryRetention = TimeSpan.FromDays(30),
        HistoryRetentionBytes = LimitBytes,
        Tuning = Quick,
    };

    [Theory]
    [InlineData(1, 20_000)]
    [InlineData(20, 1000)]
    public async Task The_newest_history_that_fits_is_kept(int keys, int valueBytes)
    {
        await using var node = await LutraNode.StartAsync(Limited);
        for (var round = 0; round < 200; round++)
            await FillAsync(node, "hot/", keys, valueBytes);

        await Poll.UntilAsync(() => KeptBytes() < 1.3 * LimitBytes);
        Assert.InRange(KeptBytes(), 0.5 * LimitBytes, 1.3 * LimitBytes);
        await Poll.UntilAsync(async () => (await ReportAsync(node)).Tables.TableBytes < 2 * LimitBytes);

        double KeptBytes() => (node.Revision.Value - node.CompactRevision.Value) * valueBytes;
    }

    [Fact]
    public async Task Live_keys_do_not_count_until_they_are_deleted()
    {
        await using var node = await LutraNode.StartAsync(Limited with { HistoryRetention = null });
        await FillAsync(node, "live/", keys: 150, valueBytes: 20_000);
        await Poll.UntilAsync(() => node.Host.Ask(
            (loop, _) => loop.Replica!.Maintenance.History.ProtectedRevision == node.Revision.Value, CancellationToken.None));
        await AssertNoCompactionAsync(node);

        var deleted = await node.DeleteAsync(new DeleteOperation(KeyRange.All));
        await Poll.UntilAsync(() => node.CompactRevision == deleted.Revision);
    }

    [Fact]
    public async Task Recent_history_is_kept_beyond_the_limit()
    {
        await using var node = await LutraNode.StartAsync(Limited with { Tuning = Quick with { HistoryMinimum = TimeSpan.FromHours(1) } });
        for (var round = 0; round < 15; round++)
            await FillAsync(node, "hot/", keys: 10, valueBytes: 20_000);

        await Poll.UntilAsync(async () => (await ReportAsync(node)).Tables.OldBytes > 2 * LimitBytes);
        await AssertNoCompactionAsync(node);
    }

    [Fact]
    public async Task The_time_limit_applies_if_it_is_reached_first()
    {
        await using var node = await LutraNode.StartAsync(Limited with { HistoryRetention = TimeSpan.FromSeconds(1), Tuning = new() });
        var put = await node.PutAsync("key", "value");
        await Poll.UntilAsync(() => node.CompactRevision == put.Revision);
    }

    [Fact]
    public async Task Deleted_keys_without_values_are_reported_as_history()
    {
        await using var node = await LutraNode.StartAsync(Limited with { HistoryRetention = TimeSpan.Zero, HistoryRetentionBytes = 0 });
        for (var round = 0; round < 30; round++)
        {
            await FillAsync(node, $"locks/{round}/", keys: 100, valueBytes: 0);
            await node.DeleteAsync(new DeleteOperation(KeyRange.All));
        }

        await Poll.UntilAsync(async () => (await node.StatusAsync()).Warnings.Length > 0);
        Assert.Contains("HistoryRetentionBytes", Assert.Single((await node.StatusAsync()).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_size_that_lacks_its_unit_is_refused() => Assert.Equal(
        "HistoryRetentionBytes is 2 bytes, but must be 0 or at least 1MiB.",
        Assert.Single(new LutraNodeOptions { HistoryRetentionBytes = 2 }.Errors()));

    private static async Task AssertNoCompactionAsync(LutraNode node)
    {
        var checks = Stopwatch.StartNew();
        await Poll.UntilAsync(() => node.CompactRevision.Value > 0 || checks.Elapsed > 5 * Quick.HistoryCheckInterval);
        Assert.Equal(0, node.CompactRevision.Value);
    }

    private static async Task<StateReport> ReportAsync(LutraNode node) => (await node.ReportAsync(TimeSpan.FromMinutes(1))).State!;

    private static async Task FillAsync(LutraNode node, string prefix, int keys, int valueBytes)
    {
        var value = Incompressible.Text(valueBytes);
        await Task.WhenAll(Enumerable.Range(0, keys).Select(key => node.PutAsync($"{prefix}{key}", value).AsTask()));
    }
}
