using System.Globalization;

namespace Lutra.Bench.Compare;

/// <summary>What a small put costs in the parts of a node that more cores cannot share: the applier, and the collector's pauses.</summary>
internal static class StagesBench
{
    private const int Puts = 200_000;

    public static async Task<int> RunAsync(string lutra)
    {
        Console.WriteLine("| for each put | allocated bytes | applier's µs | paused µs | puts/s that those allow |");
        Console.WriteLine("| --- | --- | --- | --- | --- |");
        await MeasureAsync(lutra, "");
        if (Stores.Baseline is { } baseline)
            await MeasureAsync(baseline, "baseline's ");
        return 0;
    }

    private static async Task MeasureAsync(string program, string owner)
    {
        using var directory = new DataDirectory();
        await using var cluster = await Stores.Lutra(program, directory.Path, nodes: 3).StartedAsync();
        var (leader, _) = await LoadGenerator.FindLeaderAsync(cluster);
        var follower = (leader + 1) % cluster.Nodes;
        var (ofLeader, ofFollower) = (await SampleAsync(cluster, leader), await SampleAsync(cluster, follower));
        await LoadGenerator.RunAsync(cluster, $"-op=put -conns=9 -clients=200 -total={Puts}", cluster.Addresses[leader]);
        WriteRow($"{owner}leader", ofLeader, await SampleAsync(cluster, leader));
        WriteRow($"{owner}follower", ofFollower, await SampleAsync(cluster, follower));
    }

    private static async Task<Totals> SampleAsync(RealCluster cluster, int node)
    {
        var metrics = await cluster.MetricsAsync(node);
        return new(
            metrics["dotnet_gc_allocated_bytes_total"], cluster.ApplierCpuOf(node).TotalMicroseconds,
            metrics["dotnet_gc_pause_seconds_total"] * 1e6);
    }

    private static void WriteRow(string name, Totals before, Totals after)
    {
        var (applier, paused) = ((after.ApplierMicros - before.ApplierMicros) / Puts, (after.PausedMicros - before.PausedMicros) / Puts);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {(after.Bytes - before.Bytes) / Puts:N0} | {applier:N1} | {paused:N1} | {1e6 / (applier + paused):N0} |"));
    }

    private sealed record Totals(double Bytes, double ApplierMicros, double PausedMicros);
}
