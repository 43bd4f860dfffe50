using System.Diagnostics;
using Lutra.Acceptance.Faults.Histories;
using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Faults;

/// <summary>
/// One sync or write of a running leader or follower fails: the first, the second and so on up to the fiftieth (LUTRA_SYNC_ERRORS for more
/// points). The next one would succeed, so a node that retried would acknowledge what the kernel has dropped.
/// </summary>
public sealed class SyncErrorTests
{
    private const int NthMax = 50;

    // A write that fails with ENOSPC means a full disk, which a node survives.
    private static readonly (string Calls, string Error)[] kinds = [("fsync,fdatasync", "EIO"), ("fsync,fdatasync", "ENOSPC"), ("fsync,fdatasync", "EIO"), ("pwrite64", "EIO")];

    [Fact]
    public async Task A_sync_or_write_that_fails_ends_the_node_and_loses_nothing()
    {
        Tools.Require("strace");
        var search = new Search(Amount.Of("LUTRA_SYNC_ERRORS", Tier.Pick(2, full: 160)));
        var figures = new Figures("failed syncs");
        await using var cluster = await LinkedCluster.StartAsync(3, "--memtable-size=262144", "--segment-size=4194304");
        await using var work = await Work.BeginAsync(cluster, Amount.Seed);
        var random = new Random(Amount.Seed);
        var (struckTables, struckLeaders) = (0, 0);
        for (var point = 0; search.ContinuesAfter(point); point++)
        {
            var leader = await cluster.LeaderAsync();
            var node = point % 2 == 0 ? leader : (leader + random.Next(1, 3)) % 3;
            struckLeaders += node == leader ? 1 : 0;
            var (calls, error) = kinds[point % kinds.Length];
            var nth = Tier.Pick(random.Next(1, NthMax), full: 1 + (point / kinds.Length % NthMax));
            var paths = await StrikeAsync(cluster, node, calls, $"error={error}:when={nth}");
            struckTables += paths.Any(IsTable) ? 1 : 0;
            figures.Waited(await cluster.WritableAsync());
            if (cluster.Process(node).HasExited)
                cluster.Start(node);
            await cluster.ReadyAsync();
        }

        figures.Tell(
            $"{search.Done} failed syncs and writes, {struckLeaders} of a leader, {struckTables} of a table. {await work.JudgeAsync()}");
    }

    private static bool IsTable(string path) => path.EndsWith(".table", StringComparison.Ordinal);

    // An unfinished table is written again, and the saved commit position may be too low.
    private static bool IsDispensable(string path) => IsTable(path) || path.EndsWith("/log/committed", StringComparison.Ordinal);

    // Returns the files with an injected error. Each thread counts its own calls, so there may be several.
    private static async Task<string[]> StrikeAsync(LinkedCluster cluster, int node, string calls, string fault)
    {
        var process = cluster.Process(node);
        await using var faulty = await FaultyCalls.AttachAsync(process.Id, calls, fault);
        await cluster.UntilAsync(() => Task.FromResult(faulty.Struck() is not [] || process.HasExited));
        await faulty.DetachAsync();
        var paths = faulty.Struck();
        if (paths.All(IsDispensable) && !process.HasExited)
            return paths;

        // After any other error the node can promise nothing.
        await process.ExitedAsync(LinkedCluster.Patience);
        var story = $"After {fault} of {string.Join(", ", paths)}:\n{process.Output}";
        Assert.True(process.ExitCode != 0, story);
        Assert.True(
            process.Output.Contains("input/output error", StringComparison.OrdinalIgnoreCase) || process.Output.Contains("no space left", StringComparison.OrdinalIgnoreCase),
            story);
        return paths;
    }

    [Fact]
    public async Task A_sync_that_fails_while_a_node_starts_ends_it_and_the_next_start_goes_well()
    {
        Tools.Require("strace");
        var search = new Search(Amount.Of("LUTRA_SYNC_ERRORS", Tier.Pick(4, full: 160)) / 4);
        await using var cluster = await LinkedCluster.StartAsync(3);
        await using var work = await Work.BeginAsync(cluster, Amount.Seed);
        var ended = 0;
        for (var point = 0; search.ContinuesAfter(point); point++)
        {
            await work.ProgressAsync(10);
            cluster.Kill(0);
            cluster.StartUnder(
                0, "strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fsync,fdatasync", "-e", $"inject=fsync,fdatasync:error=EIO:when={1 + (point % NthMax)}");
            var started = Stopwatch.GetTimestamp();
            while (!cluster.Process(0).HasExited && Stopwatch.GetElapsedTime(started) < LinkedCluster.Patience)
                await Task.Delay(20);
            Assert.True(cluster.Process(0).HasExited, $"The sync {1 + (point % NthMax)} failed, and the node goes on:\n{cluster.Process(0).Output}");
            await cluster.Process(0).ExitedAsync(LinkedCluster.Patience);
            Assert.NotEqual(0, cluster.Process(0).ExitCode);
            Assert.Contains("input/output error", cluster.Process(0).Output, StringComparison.OrdinalIgnoreCase);
            ended++;
            cluster.Start(0);
            await cluster.ReadyAsync();
        }

        new Figures("failed syncs, starting").Tell($"{ended} failed syncs. {await work.JudgeAsync()}");
    }
}
