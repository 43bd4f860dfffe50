using System.Globalization;
using System.Text.Json;
using Lutra.Bench.Load;

namespace Lutra.Bench.Compare;

/// <summary>
/// Measures a store that is much larger than its block cache: warm, with the tables in the page cache, and cold, with delayed reads.
/// A <see cref="Stores.Baseline"/> runs in alternation. <see cref="ColdMaintenance"/> follows.
/// </summary>
internal sealed class ColdBench(LoadOptions options)
{
    private const string Many = "-conns=9 -clients=200";

    /// <summary><c>bench/run</c> builds it here.</summary>
    private static readonly string Library = Path.Combine(AppContext.BaseDirectory, "slow-reads.so");

    private static readonly Workload[] Workloads =
    [
        new("gets", $"-op=range {Many}"),
        new("gets of cached keys beside those", "-op=range -conns=3 -clients=3 -keyspace=100", Beside: $"-op=range {Many}"),
        new("puts", $"-op=put {Many}"),
        new("compare-and-swap", $"-op=txn-cas {Many}"),
    ];

    private readonly int keys = options.Number("keys", 1_200_000);
    private readonly int memoryMebibytes = options.Number("memory-mib", 512);
    private readonly int readMicros = options.Number("read-us", 1000);
    private readonly int nodes = Math.Max(1, options.Number("nodes", 3));
    private readonly int pairs = options.Number("pairs", 3);
    private readonly int seconds = Math.Max(1, options.Number("seconds", 8));

    private string[] Flags => [$"--memory-limit={memoryMebibytes}MiB"];

    public async Task<int> RunAsync(string lutra)
    {
        options.RefuseUnknown();
        Console.WriteLine($"Nodes: {nodes}, with {keys} keys of 256 bytes and a memory limit of {memoryMebibytes} MiB.");
        Console.WriteLine($"Cold reads are simulated: a preloaded library delays each miss of the block cache by {readMicros} µs.");
        Console.WriteLine("It limits neither concurrent reads nor reads per second, and does not delay merges.");
        var hasFailed = pairs > 0 && !await CompareAsync(lutra);
        return !await RunMaintenanceAsync(lutra) || hasFailed ? 1 : 0;
    }

    private static string MarkerIn(DataDirectory directory) => Path.Combine(directory.Path, "cold");

    /// <summary>The command of a node whose reads are slow while the marker exists.</summary>
    private string[] Delayed(string lutra, string marker) =>
    [
        "env", $"LD_PRELOAD={Library}", $"SLOW_READS_WHILE={marker}", $"SLOW_READS_MICROS={readMicros}",
        .. LutraProcess.CommandOf(lutra), "etcd",
    ];

    private async Task FillAsync(RealCluster cluster)
    {
        if (!(await File.ReadAllTextAsync($"/proc/{cluster.Process(0).Id}/maps")).Contains("slow-reads.so", StringComparison.Ordinal))
            throw new InvalidOperationException($"The reads of {cluster.Program[^2]} cannot be delayed. Use a dynamically linked program.");
        var filled = await LoadGenerator.RunAsync(cluster, $"-op=preload -conns=4 -clients=16 -total={keys} -max-time=30m");
        if (filled.Figure("errors") > 0)
            throw new InvalidOperationException($"Not all keys were stored: {filled}");
    }

    private async Task<bool> RunMaintenanceAsync(string lutra)
    {
        using var directory = new DataDirectory();
        var marker = MarkerIn(directory);
        var settings = ClusterOptions.Etcd(nodes, Delayed(lutra, marker)) with { Folder = directory.Path };
        await using var cluster = await new RealCluster(settings) { More = [.. Stores.EtcdFlags, .. Flags] }.StartedAsync();
        await FillAsync(cluster);
        await File.WriteAllTextAsync(marker, "");
        return await new ColdMaintenance(cluster, lutra, keys, seconds).RunAsync(memoryMebibytes);
    }

    /// <returns>False if a call failed.</returns>
    private async Task<bool> CompareAsync(string lutra)
    {
        List<Rates[]> ours = [], baselines = [];
        for (var pair = 0; pair < pairs; pair++)
        {
            ours.Add(await MeasureAsync(lutra));
            if (Stores.Baseline is { } baseline)
                baselines.Add(await MeasureAsync(baseline));
        }

        Console.WriteLine();
        Console.WriteLine("| workload | warm/s | cold/s | cold ÷ warm | warm ÷ baseline | cold ÷ baseline | failed calls |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- |");
        foreach (var (row, workload) in Workloads.Index())
            WriteRow(workload.Name, ours.ConvertAll(run => run[row]), baselines.ConvertAll(run => run[row]));
        return !ours.Exists(run => run.Any(rates => rates.Failed > 0));
    }

    private static void WriteRow(string name, List<Rates> ours, List<Rates> baselines)
    {
        Console.WriteLine(
            $"| {name} | {Median("0", [.. ours.Select(run => run.Warm)])} | {Median("0", [.. ours.Select(run => run.Cold)])} "
            + $"| {Median("0.00", [.. ours.Select(run => run.Cold / run.Warm)])} "
            + $"| {Median("0.00", [.. ours.Zip(baselines, (run, old) => run.Warm / old.Warm)])} "
            + $"| {Median("0.00", [.. ours.Zip(baselines, (run, old) => run.Cold / old.Cold)])} | {ours.Sum(run => run.Failed)} |");

        static string Median(string format, double[] figures) =>
            figures.Length == 0 ? "" : Measurement.MedianOf(figures).ToString(format, CultureInfo.InvariantCulture);
    }

    private async Task<Rates[]> MeasureAsync(string lutra)
    {
        using var directory = new DataDirectory();
        var marker = MarkerIn(directory);
        await using var cluster = await new Deployment(nodes, RoundTripMillis: 0).StartAsync(Delayed(lutra, marker), directory.Path, Flags);
        await FillAsync(cluster);
        var rates = new Rates[Workloads.Length];
        foreach (var (row, workload) in Workloads.Index())
        {
            // Each run has its own seed, or it would find the keys of the previous one in memory.
            await File.WriteAllTextAsync(marker, "");
            var cold = await LoadAsync(cluster, workload, seed: (2 * row) + 1);
            File.Delete(marker);
            var warm = await LoadAsync(cluster, workload, seed: (2 * row) + 2);
            var failed = cold.Concat(warm).Sum(result => (long)result.Figure("errors"));
            rates[row] = new Rates(warm[0].Figure("ops_s"), cold[0].Figure("ops_s"), failed);
            await Console.Error.WriteLineAsync($"{lutra}, {workload.Name}: {rates[row]}");
        }

        return rates;
    }

    private Task<JsonElement[]> LoadAsync(RealCluster cluster, Workload workload, int seed)
    {
        string[] loads = workload.Beside is null ? [workload.Flags] : [workload.Flags, workload.Beside];
        var common = $"-keyspace={keys} -seed={seed} -total={int.MaxValue} -max-time={seconds}s";
        return Task.WhenAll(loads.Select(flags => LoadGenerator.RunAsync(cluster, $"{common} {flags}")));
    }

    /// <param name="Beside">The flags of a second load that runs meanwhile.</param>
    private sealed record Workload(string Name, string Flags, string? Beside = null);

    private sealed record Rates(double Warm, double Cold, long Failed);
}
