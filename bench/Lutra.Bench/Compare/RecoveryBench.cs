using System.Diagnostics;
using System.Globalization;
using Lutra.Bench.Load;

namespace Lutra.Bench.Compare;

/// <summary>Measures how soon etcd and Lutra serve again after <c>kill -9</c>, in alternating pairs of runs.</summary>
internal static class RecoveryBench
{
    private const int Keys = 250_000;

    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var pairs = Math.Max(1, options.Number("pairs", 5));
        options.RefuseUnknown();
        await CompareAsync("first write after the leader was killed", nodes: 3, FailOverAsync);
        await CompareAsync($"first linearizable read after a restart with {Keys} keys", nodes: 1, FillAndRestartAsync);
        return 0;

        async Task CompareAsync(string what, int nodes, Func<RealCluster, Task<double>> millisOf)
        {
            List<(double Etcd, double Lutra)> runs = [];
            for (var pair = 0; pair < pairs; pair++)
            {
                runs.Add((
                    await MeasureAsync(path => Stores.Etcd(path, nodes).StartedAsync(), millisOf),
                    await MeasureAsync(path => Stores.Lutra(lutra, path, nodes).StartedAsync(), millisOf)));
            }

            var (etcd, ours) = (Measurement.MedianOf(runs.Select(run => run.Etcd)), Measurement.MedianOf(runs.Select(run => run.Lutra)));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{what}: etcd {etcd:0} ms, Lutra {ours:0} ms, ratio {ours / etcd:0.00}"));
        }
    }

    /// <summary>Kills the only node and starts it again. Returns the milliseconds until a probe has ended.</summary>
    /// <param name="probe">Flags of the <see cref="LoadGenerator"/>.</param>
    public static async Task<double> RestartAsync(RealCluster cluster, string probe)
    {
        cluster.Kill(0);
        var started = Stopwatch.GetTimestamp();
        cluster.Start(0);
        await LoadGenerator.RunAsync(cluster, probe);
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }

    private static async Task<double> MeasureAsync(Func<string, Task<RealCluster>> start, Func<RealCluster, Task<double>> millisOf)
    {
        using var directory = new DataDirectory();
        await using var cluster = await start(directory.Path);
        return await millisOf(cluster);
    }

    private static async Task<double> FailOverAsync(RealCluster cluster)
    {
        var (leader, followers) = await LoadGenerator.FindLeaderAsync(cluster);
        var flags = $"-op=failover -kill-pid={cluster.Process(leader).Id}";
        return (await LoadGenerator.RunAsync(cluster, flags, followers)).Figure("gap_ms");
    }

    private static async Task<double> FillAndRestartAsync(RealCluster cluster)
    {
        await LoadGenerator.RunAsync(cluster, $"-op=preload -conns=4 -clients=200 -batch=1 -total={Keys} -max-time=120s");
        return await RestartAsync(cluster, $"-op=first-read -keyspace={Keys}");
    }
}
