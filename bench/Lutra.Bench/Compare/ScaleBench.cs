using System.Globalization;
using Lutra.Bench.Load;

namespace Lutra.Bench.Compare;

/// <summary>
/// Measures the latency of puts and the restart after <c>kill -9</c> on a node with many Kubernetes objects, and on one with a tenth of
/// them, in alternating pairs of runs.
/// </summary>
internal static class ScaleBench
{
    private const long Gigabyte = 1_000_000_000;

    // With the objects of their nodes, this many pods have a gigabyte of values.
    private const int PodsPerGigabyte = 95_000;
    private const int PodsPerNode = 30;

    // They fill five memtables, and their keys lie among those of the pods.
    private const string Puts =
        "-op=put -conns=9 -clients=50 -rate=2000 -total=20000 -val-size=4096 -keyspace=1000000 -key-size=48 -prefix=bench/kubernetes/pods/team-00003/";

    /// <param name="options"><c>--gigabytes</c> (30) and <c>--pairs</c> (5).</param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (gigabytes, pairs) = (Math.Max(1, options.Number("gigabytes", 30)), Math.Max(1, options.Number("pairs", 5)));
        options.RefuseUnknown();
        using DataDirectory small = new(), large = new();
        if (new DriveInfo(large.Path).AvailableFreeSpace < gigabytes * Gigabyte)
        {
            await Console.Error.WriteLineAsync($"This needs {gigabytes} GB of free space in {AppContext.BaseDirectory}.");
            return 1;
        }

        await FillAsync(lutra, small, gigabytes * PodsPerGigabyte / 10);
        await FillAsync(lutra, large, gigabytes * PodsPerGigabyte);
        List<(Figures Small, Figures Large)> runs = [];
        for (var pair = 1; pair <= pairs; pair++)
        {
            runs.Add((await MeasureAsync(lutra, small, seed: pair), await MeasureAsync(lutra, large, seed: pair)));
            await Console.Error.WriteLineAsync($"pair {pair} of {pairs}: {runs[^1].Small} with few objects, {runs[^1].Large} with many");
        }

        Print("p99 of 2,000 puts/s", figures => figures.PutMillis);
        Print("first linearizable read after a restart", figures => figures.RestartMillis);
        return 0;

        void Print(string what, Func<Figures, double> figure)
        {
            var (few, many) = (Measurement.MedianOf(runs.Select(run => figure(run.Small))), Measurement.MedianOf(runs.Select(run => figure(run.Large))));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{what}: {few:0.0} ms with {gigabytes / 10.0} GB, {many:0.0} ms with {gigabytes} GB, ratio {many / few:0.00}"));
        }
    }

    private static Task<RealCluster> StartAsync(string lutra, DataDirectory directory) =>
        Stores.Lutra(lutra, directory.Path, nodes: 1, "--memory-limit=2GiB").StartedAsync();

    private static async Task FillAsync(string lutra, DataDirectory directory, int pods)
    {
        await using var node = await StartAsync(lutra, directory);
        var exitCode = await Programs.ShowAsync(
            lutra, "bench", "kubernetes", $"--endpoints={node.Endpoints}", $"--nodes={pods / PodsPerNode}", $"--pods={pods}", "--seconds=0");
        if (exitCode != 0)
            throw new InvalidOperationException($"The fill exited with code {exitCode}.");
    }

    private static async Task<Figures> MeasureAsync(string lutra, DataDirectory directory, int seed)
    {
        await using var node = await StartAsync(lutra, directory);
        var puts = await LoadGenerator.RunAsync(node, $"{Puts} -seed={seed}");
        return new Figures(puts.Figure("p99_us") / 1000, await RecoveryBench.RestartAsync(node, "-op=wait"));
    }

    private sealed record Figures(double PutMillis, double RestartMillis)
    {
        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"p99 {PutMillis:0.0} ms and restart {RestartMillis:0} ms");
    }
}
