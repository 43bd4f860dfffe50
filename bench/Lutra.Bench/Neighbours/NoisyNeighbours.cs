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
        var nodes = Stores.Lutra(lutra, folder: null, NoiseOptions.Nodes, $"--memory-limit={MemoryLimitBytes >> 20}MiB");
        nodes.Program = ["env", $"DOTNET_GCHeapHardLimit={HeapLimitBytes:x}", .. nodes.Program];
        var ours = await MeasureAsync("Lutra", nodes, options, MemoryLimitBytes * 11 / 10);
        if (options.Compares)
        {
            var etcd = await MeasureAsync("etcd", Stores.Etcd(folder: null, NoiseOptions.Nodes), options, residentBytesMax: long.MaxValue);
            Console.WriteLine($"Lutra's p99 as a share of etcd's: put {Millis(ours.Puts, 0.99) / Millis(etcd.Puts, 0.99):0.00}, get {Millis(ours.Gets, 0.99) / Millis(etcd.Gets, 0.99):0.00}.");
        }

        return ours.Failures == 0 ? 0 : 1;
    }

    private static async Task<NoisyRun> MeasureAsync(string name, RealCluster nodes, NoiseOptions options, long residentBytesMax)
    {
        await using var cluster = await nodes.StartedAsync();
        var run = new NoisyRun(cluster, options, residentBytesMax);
        await run.RunAsync();
        run.ReportFailures();
        if (!options.Compares && (run.Failures > 0 || options.IsVerbose))
        {
            foreach (var (at, node) in cluster.Processes.Index())
            {
                var state = node.HasExited ? $"exited with code {node.ExitCode}" : "is running";
                Console.WriteLine($"Log of node {at + 1}, which {state}:\n{node.Tail(20)}");
            }
        }

        Console.WriteLine(
            $"{name}: {run.Failures} failures in {run.Elapsed.TotalSeconds:0} s, peak memory {run.PeakBytes >> 20} MiB, " +
            $"disk {run.PeakDiskBytes >> 20} MiB; {Latencies("puts", run.Puts)}; {Latencies("gets", run.Gets)}.");
        return run;
    }

    private static string Latencies(string name, TimeSpan[] sorted) =>
        $"{sorted.Length} {name} p50 {Millis(sorted, 0.5):0.0}, p99 {Millis(sorted, 0.99):0}, max {Millis(sorted, 1):0} ms";

    private static double Millis(TimeSpan[] sorted, double share) => sorted.ElementAtOrDefault((int)((sorted.Length - 1) * share)).TotalMilliseconds;
}
