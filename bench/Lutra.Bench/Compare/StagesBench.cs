using System.Globalization;

namespace Lutra.Bench.Compare;

/// <summary>What a small put costs where more cores cannot help: in the loop, the applier, and the collector's pauses.</summary>
internal static class StagesBench
{
    private const int Puts = 200_000;

    public static async Task<int> RunAsync(string lutra)
    {
        Console.WriteLine("| for each put | allocated bytes | loop's µs | applier's µs | paused µs | puts/s that those allow |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- |");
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
            metrics["dotnet_gc_allocated_bytes_total"], cluster.StageCpuOf(node, "loop").TotalMicroseconds,
            cluster.StageCpuOf(node, "applier").TotalMicroseconds, metrics["dotnet_gc_pause_seconds_total"] * 1e6);
    }

    private static void WriteRow(string name, Totals before, Totals after)
    {
        var loop = (after.LoopMicros - before.LoopMicros) / Puts;
        var (applier, paused) = ((after.ApplierMicros - before.ApplierMicros) / Puts, (after.PausedMicros - before.PausedMicros) / Puts);
        var ceiling = 1e6 / (Math.Max(loop, applier) + paused);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {(after.Bytes - before.Bytes) / Puts:N0} | {loop:N1} | {applier:N1} | {paused:N1} | {ceiling:N0} |"));
    }

    private sealed record Totals(double Bytes, double LoopMicros, double ApplierMicros, double PausedMicros);
}
