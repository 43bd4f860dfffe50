using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;

namespace Lutra.Acceptance.Upgrades;

[FullTier]
public sealed class RollingUpgradeTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Nodes_of_the_previous_release_are_replaced_one_by_one_under_load_without_losing_a_write()
    {
        var old = await OldRelease.ProgramAsync();
        // Small memtables cut the log early, so that nodes that were away receive the state from a leader of the other release.
        await using var cluster = await RealCluster.StartAsync(3, old, "--memtable-size=65536");
        using var stop = new CancellationTokenSource();
        var written = new ConcurrentDictionary<string, string>();
        var writing = Enumerable.Range(0, 4).Select(writer => Task.Run(() => WriteAsync(cluster.Client, writer, written, stop.Token))).ToArray();

        await ReplaceAsync(cluster, written, 0, LutraProcess.Program);
        await ReplaceAsync(cluster, written, 0, old);
        for (var node = 0; node < 3; node++)
            await ReplaceAsync(cluster, written, node, LutraProcess.Program);

        await stop.CancelAsync();
        await Task.WhenAll(writing);
        await AssertStoredAsync(cluster, written);

        // Of 3,000 puts, only one that a stop or a transfer interrupted may have left its lease, which then lasts until it expires.
        const int Interruptions = 10;
        await cluster.Client.DeleteAsync("expiring");
        Assert.InRange((await cluster.Client.LeasesAsync()).Length, 0, Interruptions * writing.Length);
    }

    /// <summary>The changelog says that a node can go back until the last one is upgraded.</summary>
    [Fact]
    public async Task An_upgrade_is_taken_back_under_load_until_its_last_node_raises_the_level()
    {
        var (old, upgraded) = (await OldRelease.ProgramAsync(), LutraProcess.Program);
        await using var cluster = await RealCluster.StartAsync(3, old, "--memtable-size=65536");
        using var stop = new CancellationTokenSource();
        var written = new ConcurrentDictionary<string, string>();
        var writing = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => WriteAsync(cluster.Client, writer, written, stop.Token)));

        foreach (var program in (string[][])[upgraded, old, upgraded])
        {
            await ReplaceAsync(cluster, written, 0, program);
            await ReplaceAsync(cluster, written, 1, program);
        }

        Assert.Equal(7, await LevelAsync(cluster));
        await ReplaceAsync(cluster, written, 2, upgraded);
        await Poll.UntilAsync(async () => await LevelAsync(cluster) == 8);

        await stop.CancelAsync();
        await writing;
        await AssertStoredAsync(cluster, written);
    }

    internal static async Task<int> LevelAsync(RealCluster cluster)
    {
        using var http = new HttpClient();
        return (int)JsonNode.Parse(await http.GetStringAsync(new Uri(cluster.Url(0), "status")))!["feature_level"]!;
    }

    private static async Task ReplaceAsync(RealCluster cluster, ConcurrentDictionary<string, string> written, int node, string[] program)
    {
        cluster.Process(node).Terminate();
        await cluster.Process(node).ExitedAsync(Soon);
        Assert.Equal(0, cluster.Process(node).ExitCode);
        await MoreAsync(cluster, written, 300);
        cluster.Program = program;
        cluster.Start(node);
        await cluster.ReadyAsync(node);
        await LeadAsync(cluster, node);
        await MoreAsync(cluster, written, 300);
        Assert.All(Enumerable.Range(0, 3), each => Assert.False(cluster.Process(each).HasExited, cluster.Process(each).Output));
    }

    private static async Task AssertStoredAsync(RealCluster cluster, ConcurrentDictionary<string, string> written)
    {
        foreach (var node in cluster.All)
        {
            var found = await cluster.ClientOf(node).RangeAsync(new RangeOperation(KeyRange.All));
            var values = found.KeyValues.ToDictionary(
                entry => Encoding.UTF8.GetString(entry.Key.Span), entry => Encoding.UTF8.GetString(entry.Value.Span));
            Assert.All(written, each => Assert.Equal(each.Value, values.GetValueOrDefault(each.Key)));
        }
    }

    /// <summary>Puts new keys and remembers the acknowledged ones.</summary>
    private static async Task WriteAsync(ILutraClient client, int writer, ConcurrentDictionary<string, string> written, CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var (key, value) = ($"{writer}/{number}", new string((char)('a' + (number % 26)), 500));
            try
            {
                await client.PutAsync(key, value, cancellationToken: CancellationToken.None);
                written[key] = value;
                await client.PutAsync("expiring", key, TimeSpan.FromHours(1), cancellationToken: CancellationToken.None);
            }
            catch (LutraException)
            {
                // Not acknowledged, so it may exist or not.
            }
        }
    }

    private static async Task MoreAsync(RealCluster cluster, ConcurrentDictionary<string, string> written, int count)
    {
        var started = Stopwatch.GetTimestamp();
        for (var wanted = written.Count + count; written.Count < wanted; await Task.Delay(20))
        {
            if (Stopwatch.GetElapsedTime(started) > Soon)
                Assert.Fail($"{wanted - written.Count} of {count} writes are still missing after {Soon}:\n{cluster.Output}");
        }
    }

    /// <summary>Lets the replaced node lead the others, old and new. On a busy machine another node may take over at once.</summary>
    private static async Task LeadAsync(RealCluster cluster, int node)
    {
        var started = Stopwatch.GetTimestamp();
        do
        {
            var (code, said) = await LutraProcess.RunAsync("leader", "transfer", $"{node + 1}", "--server", cluster.Address(node));
            Assert.True(code == 0 || Stopwatch.GetElapsedTime(started) < Soon, said);
        }
        while (await cluster.LeaderAsync() != node);
    }
}
