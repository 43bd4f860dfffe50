using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Settings;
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
    public void Only_a_new_cluster_gets_the_limits_that_were_not_given(string option, string value, int hours, long megabytes)
    {
        List<string> errors = [];
        var source = new SettingSource(new Dictionary<string, string> { [option] = value }, _ => null, null, errors);
        var node = ServeOptions.From(source, errors).Node;
        Assert.Empty(errors);

        var limits = HistoryLimits.Of(node, HistoryLimits.Mark(Old), diskBytes: 1000 << 20);
        Assert.Equal((hours, megabytes), ((int)(limits.Age?.TotalHours ?? 0), limits.Bytes >> 20));
        Assert.Equal(HistoryLimits.Of(node), HistoryLimits.Of(node, Old, 1000 << 20));
        Assert.Equal(HistoryLimits.Of(node), HistoryLimits.Of(node with { Mode = NodeMode.Etcd }, HistoryLimits.Mark(Old), 1000 << 20));
    }

    [Fact]
    public void The_mark_of_a_new_cluster_never_changes() =>
        Assert.Equal("9ac4298a6273cdeffedcba9876543210", $"{HistoryLimits.Mark(Old).Value:x32}");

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
        Assert.Contains("run 'lutra compact'", full.Message, StringComparison.Ordinal);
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
