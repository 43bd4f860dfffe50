using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Cli.Tests.Serve;

public sealed class DefaultHistoryTests : IDisposable
{
    private static readonly ClusterId Old = new(new UInt128(0x0123456789abcdef, 0xfedcba9876543210));

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-default-history-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("dir", "data", 30 * 24, 100)]
    [InlineData("quota", "200MiB", 30 * 24, 50)]
    [InlineData("auto-compaction-retention", "1h", 1, 100)]
    [InlineData("auto-compaction-retention", "0", 0, 0)]
    [InlineData("auto-compaction-size", "0", 30 * 24, 0)]
    [InlineData("auto-compaction-size", "7MiB", 30 * 24, 7)]
    public void The_defaults_are_the_limits_that_were_not_given(string option, string value, int hours, long megabytes)
    {
        List<string> errors = [];
        var source = new OptionSource(new Dictionary<string, string> { [option] = value }, _ => null, null, errors);
        var node = ServeOptions.From(source, errors).Node;
        Assert.Empty(errors);

        var limits = HistoryLimits.WithDefaults(node, diskBytes: 1000 << 20);
        Assert.Equal((hours, megabytes), ((int)(limits.Age?.TotalHours ?? 0), limits.Bytes >> 20));
        Assert.Equal(HistoryLimits.Of(node), HistoryLimits.WithDefaults(node with { Mode = NodeMode.Etcd }, 1000 << 20));
    }

    [Theory]
    [InlineData(0, 0, 100)]
    [InlineData(200, 0, 20)]
    [InlineData(0, 500, 100)]
    [InlineData(200, 7, 7)]
    public void The_minimum_is_a_tenth_of_the_disk_or_the_quota_unless_the_limit_is_smaller(long quota, long limit, long megabytes)
    {
        var node = new LutraNodeOptions { QuotaBytes = quota << 20, HistoryRetentionBytes = limit << 20 };
        Assert.Equal(megabytes << 20, HistoryLimits.WithDefaults(node, 1000 << 20).MinimumBytes(node, 1000 << 20));
    }

    [Fact]
    public void The_mark_of_0_11_0_is_recognised() => Assert.Equal(
        (true, false),
        (HistoryLimits.IsMarked(new(new UInt128(0x9ac4298a6273cdef, 0xfedcba9876543210))), HistoryLimits.IsMarked(Old)));

    [Fact]
    [CheckTier]
    public async Task Overwrites_beyond_the_quota_go_on_in_a_new_cluster()
    {
        await using var node = await StartAsync(new() { QuotaBytes = 4 << 20 });
        await OverwriteAsync(node);
        Assert.True(node.CompactRevision.Value > 0);
    }

    [Fact]
    [CheckTier]
    public async Task A_store_that_keeps_everything_says_so_when_it_is_full()
    {
        await using var node = await StartAsync(new() { QuotaBytes = 4 << 20, HistoryRetention = TimeSpan.Zero });
        var full = await Assert.ThrowsAsync<LutraException>(() => OverwriteAsync(node));
        Assert.Contains("discard them with 'lutra compact'", full.Message, StringComparison.Ordinal);
        Assert.True(node.CompactRevision.Value <= 0);
    }

    private static async Task OverwriteAsync(LutraNode node)
    {
        var (random, value) = (new Random(1), new byte[200_000]);
        for (var put = 0; put < 60; put++)
        {
            random.NextBytes(value);
            await node.PutAsync(new PutOperation("status"u8.ToArray(), value));
        }
    }

    private async Task<LutraNode> StartAsync(LutraNodeOptions options)
    {
        var node = await LutraNode.StartAsync(options with { Directory = folder, RequestTimeout = TimeSpan.FromMinutes(1) });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
