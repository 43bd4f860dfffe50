using System.Globalization;
using Lutra.Bench.Load;

namespace Lutra.Bench.Compare;

/// <summary>
/// Measures etcd and Lutra in alternating pairs of runs, and prints the medians of Lutra's figures divided by etcd's. With a
/// <see cref="Stores.Baseline"/>, a second row divides them by those of that release.
/// </summary>
internal static class CompareBench
{
    /// <summary>If other programs used more of a core than this, the row is marked.</summary>
    private const double OthersMax = 0.4;

    /// <param name="rest">Workloads (all), then <c>--pairs</c> (5), <c>--nodes</c> (3) and <c>--warm-up</c> (0 seconds).</param>
    public static async Task<int> RunAsync(string lutra, string[] rest)
    {
        string[] names = [.. rest.TakeWhile(word => !word.StartsWith('-'))];
        var options = LoadOptions.Parse(rest.AsSpan(names.Length));
        var pairs = Math.Max(1, options.Number("pairs", 5));
        var nodes = Math.Max(1, options.Number("nodes", 3));
        var warmUp = options.Number("warm-up", 0);
        options.RefuseUnknown();
        if (names.Except(ComparedWorkload.All.Select(workload => workload.Name)).FirstOrDefault() is { } unknown)
        {
            await Console.Error.WriteLineAsync($"There is no workload {unknown}; there are {string.Join(", ", ComparedWorkload.All.Select(workload => workload.Name))}.");
            return 2;
        }

        Console.WriteLine("| workload | Lutra's operations/s | its MiB, resident and anonymous "
            + "| operations | p99 | CPU | resident | anonymous | bytes written | disk space |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |");
        foreach (var workload in ComparedWorkload.All.Where(workload => names.Length == 0 || names.Contains(workload.Name)))
        {
            // One node has no follower to call.
            if (nodes > 1 || workload.RoundTripMillis == 0)
                await CompareAsync(lutra, workload with { WarmUpSeconds = warmUp }, new Deployment(nodes, workload.RoundTripMillis), pairs);
        }

        return 0;
    }

    private static async Task CompareAsync(string lutra, ComparedWorkload workload, Deployment deployment, int pairs)
    {
        List<Measurement> ours = [], ratios = [], baselineRatios = [];
        for (var pair = 1; pair <= pairs; pair++)
        {
            var etcd = await workload.MeasureAsync(folder => deployment.StartEtcdAsync(folder));
            ours.Add(await workload.MeasureAsync(directory => deployment.StartLutraAsync(lutra, directory)));
            ratios.Add(ours[^1].DividedBy(etcd));
            if (Stores.Baseline is { } baseline)
                baselineRatios.Add(ours[^1].DividedBy(await workload.MeasureAsync(folder => deployment.StartLutraAsync(baseline, folder))));
            await Console.Error.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{workload.Name}, pair {pair} of {pairs}: etcd {etcd.PerSecond:0}/s at {etcd.CpuMicros:0} µs, Lutra {ours[^1].PerSecond:0}/s at {ours[^1].CpuMicros:0} µs"));
        }

        WriteRow(workload.Name, ours, ratios);
        if (baselineRatios.Count > 0)
            WriteRow($"{workload.Name}, against the baseline", ours, baselineRatios);
    }

    private static void WriteRow(string name, List<Measurement> ours, List<Measurement> ratios)
    {
        const double Mebibyte = 1024 * 1024;
        var own = Measurement.Median(ours);
        var ratio = Measurement.Median(ratios);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name}{(ratio.OtherCores > OthersMax ? " (busy machine)" : "")} | {own.PerSecond:0} "
            + $"| {own.PeakBytes / Mebibyte:0}, {own.AnonymousBytes / Mebibyte:0} "
            + $"| {ratio.PerSecond:0.00} | {ratio.P99Micros:0.00} | {ratio.CpuMicros:0.00} | {ratio.PeakBytes:0.00} "
            + $"| {ratio.AnonymousBytes:0.00} | {ratio.DeviceBytes:0.00} | {ratio.DiskBytes:0.00} |"));
    }
}
