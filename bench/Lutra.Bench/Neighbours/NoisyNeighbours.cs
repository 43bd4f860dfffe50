using Lutra.Bench.Compare;

namespace Lutra.Bench.Neighbours;

/// <summary>
/// Quiet clients among noisy ones, on three small nodes. Fails on a crash, an election, a lost lease, a failed request of a quiet client, or
/// resident memory above 1.1 times the limit. With <c>--etcd 0</c> it is the fault test; otherwise it compares latency with etcd's.
/// </summary>
internal static class NoisyNeighbours
{
    private const long MemoryLimitBytes = 256L << 20;

    // The runtime gives the heap three quarters of a container's memory.
    private const long HeapLimitBytes = (512L << 20) / 4 * 3;

    public static async Task<int> RunAsync(string lutra, NoiseOptions options)
    {
        Console.WriteLine($"{options.Neighbours.Count()} neighbours, seed {options.Seed}.");
        var environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{HeapLimitBytes:x}" };
        var ours = await MeasureAsync(
            "Lutra", path => ComparedCluster.LutraAsync(lutra, path, NoiseOptions.Nodes, environment, $"--memory-limit={MemoryLimitBytes >> 20}MiB"), options, MemoryLimitBytes * 11 / 10);
        if (options.Compares)
        {
            var etcd = await MeasureAsync("etcd", path => ComparedCluster.EtcdAsync(path, NoiseOptions.Nodes), options, residentBytesMax: long.MaxValue);
            Console.WriteLine($"Lutra's p99 as a share of etcd's: put {Millis(ours.Puts, 0.99) / Millis(etcd.Puts, 0.99):0.00}, get {Millis(ours.Gets, 0.99) / Millis(etcd.Gets, 0.99):0.00}.");
        }

        return ours.Failures == 0 ? 0 : 1;
    }

    private static async Task<NoisyRun> MeasureAsync(string name, Func<string, Task<ComparedCluster>> start, NoiseOptions options, long residentBytesMax)
    {
        var directory = Directory.CreateTempSubdirectory("lutra-noisy-");
        try
        {
            using var cluster = await start(directory.FullName);
            var run = new NoisyRun(cluster, directory, options, residentBytesMax);
            await run.RunAsync();
            run.ReportFailures();
            if (!options.Compares && (run.Failures > 0 || options.IsVerbose))
            {
                foreach (var (at, node) in cluster.Processes.Index())
                    Console.WriteLine($"Log of node {at + 1}:\n{string.Join('\n', node.Errors.TakeLast(20))}");
            }

            Console.WriteLine(
                $"{name}: {run.Failures} failures in {run.Elapsed.TotalSeconds:0} s, peak memory {run.PeakBytes >> 20} MiB, disk {run.PeakDiskBytes >> 20} MiB; " +
                $"{Latencies("puts", run.Puts)}; {Latencies("gets", run.Gets)}.");
            return run;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static string Latencies(string name, TimeSpan[] sorted) =>
        $"{sorted.Length} {name} p50 {Millis(sorted, 0.5):0.0}, p99 {Millis(sorted, 0.99):0}, max {Millis(sorted, 1):0} ms";

    private static double Millis(TimeSpan[] sorted, double share) => sorted.ElementAtOrDefault((int)((sorted.Length - 1) * share)).TotalMilliseconds;
}
