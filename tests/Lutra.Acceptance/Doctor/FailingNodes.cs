using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Doctor;

/// <summary>The scenarios of <see cref="TroubleshootingTests"/> in which a node has a fault. It is node 3, a follower.</summary>
internal static class FailingNodes
{
    // The names of threads, as Linux shortens them.
    public const string LogWriter = "lutra log write", TableWriter = "lutra backgroun";

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromMinutes(3);

    public static async Task KilledAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        await IsDownAsync(cluster);

        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    public static async Task FailedSyncAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        await using (await FaultyCalls.AttachAsync(cluster[3].Id, "fdatasync", "error=EIO", LogWriter))
        {
            await cluster.Client(1).PutAsync("key", "value");
            await StopsAsync(cluster, "input/output error");
        }

        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    public static async Task HangingDiskAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        await using (await FaultyCalls.AttachAsync(cluster[3].Id, "fdatasync", "delay_enter=170s", LogWriter))
        {
            await cluster.Client(1).PutAsync("key", "value");
            await cluster.FindsAsync("The disk of node 3 has not completed a write");
            await cluster.FindsAsync("Node 3 is unreachable");
        }

        await StopsAsync(cluster, "check the disk");
        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    public static async Task SecondProcessAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(1);
        var second = cluster.Run([], [.. cluster.CommandOf(1), $"--listen={cluster.PeerAddress(1)}"]);
        await second.ExitedAsync(ExitTimeout);
        Assert.Contains($"{cluster[1].Id}", second.Output, StringComparison.Ordinal);
        await cluster.HealthyAsync();
    }

    public static async Task CorruptFileAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        await File.WriteAllTextAsync(Path.Combine(cluster.DirectoryOf(3), "3", "identity"), "corrupt");
        cluster.Start(3);
        await StopsAsync(cluster, "identity");

        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.RunAsPrintedAsync(QuotedCommand(cluster[3].Output));
        await cluster.FindsAsync("Node 3 was added, but has never started");
        cluster.Start(3);
        await cluster.HealthyAsync();
    }

    public static async Task LostDirectoryAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        cluster[3].Kill();
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        cluster.Start(3);
        var finding = await cluster.FindsAsync("Node 3 has lost its data", advice: "run this command");
        await cluster[3].ExitedAsync(ExitTimeout);

        await cluster.RunAsPrintedAsync(finding.Command);
        var advice = (await cluster.FindsAsync("Node 3 was added, but has never started")).Advice;
        cluster.StartAsPrinted(3, $"lutra serve {advice[advice.IndexOf("--id=", StringComparison.Ordinal)..]}");
        await cluster.HealthyAsync();
    }

    public static async Task BehindAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync();
        await using (await FaultyCalls.AttachAsync(cluster[3].Id, "fdatasync", "delay_enter=18s", LogWriter))
        {
            await cluster.Client(1).PutAsync("key", "value");
            await cluster.FindsAsync("Node 3 is .* behind");
        }

        await cluster.HealthyAsync();
    }

    public static async Task CorruptTableAsync()
    {
        // Once the log no longer has everything, the node needs another member, and the repair lasts for as long as none is up.
        string[] small = ["--memtable-size=1MiB", "--segment-size=4MiB"];
        await using var cluster = await DoctorCluster.StartAsync(3, small);
        await FailingRequests.OverwriteAsync(cluster.Client(3), count: 30, sizeBytes: 1_000_000);
        foreach (var node in cluster.Nodes)
            cluster[node].Kill();
        foreach (var table in Directory.GetFiles(Path.Combine(cluster.DirectoryOf(3), "3", "tables"), "*.table"))
            await File.WriteAllBytesAsync(table, new byte[new FileInfo(table).Length]);
        cluster.Start(3, small);
        await cluster.FindsAsync("Node 3 is replacing its data", at: 3);

        cluster.Start(1, small);
        cluster.Start(2, small);
        await cluster.HealthyAsync();
    }

    public static async Task HangingDataDiskAsync()
    {
        await using var cluster = await DoctorCluster.StartAsync(3, "--memtable-size=1MiB");
        await using (await FaultyCalls.AttachAsync(cluster[3].Id, "fsync,fdatasync", "delay_enter=170s", TableWriter))
        {
            await FailingRequests.OverwriteAsync(cluster.Client(1), count: 12, sizeBytes: 1_000_000);
            await cluster.FindsAsync("Node 3 has not applied committed entries");
        }

        await cluster.HealthyAsync();
    }

    public static async Task HistoryAsync()
    {
        await using var cluster = new DoctorCluster(1);
        cluster.Start(1, "--auto-compaction-retention=0");
        await cluster.HealthyAsync();
        await FailingRequests.OverwriteAsync(cluster.Client(1), count: 130, sizeBytes: 1_000_000);
        var finding = await cluster.FindsAsync("Old versions of keys take");
        Assert.StartsWith("Set --auto-compaction-retention", finding.Advice, StringComparison.Ordinal);

        cluster.Start(1, "--auto-compaction-retention=1s");
        await cluster.HealthyAsync();
        await Poll.UntilAsync(async () => (await cluster.Client(1).StatusAsync()).CompactRevision.Value > 130);
    }

    private static async Task StopsAsync(DoctorCluster cluster, string reason)
    {
        await cluster[3].ExitedAsync(ExitTimeout);
        Assert.Contains(reason, cluster[3].Output, StringComparison.OrdinalIgnoreCase);
        await IsDownAsync(cluster);
    }

    private static async Task IsDownAsync(DoctorCluster cluster)
    {
        var finding = await cluster.FindsAsync("Node 3 is unreachable", advice: "Nothing listens at .* Start the node");
        Assert.Null(finding.Command);
    }

    private static string QuotedCommand(string output) =>
        output.Split('\'').First(part => part.StartsWith("lutra ", StringComparison.Ordinal));
}
