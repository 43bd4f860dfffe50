using System.Diagnostics;
using System.Globalization;

namespace Lutra.Bench.Compare;

/// <summary>Times <c>lock NAME -- true</c> of lutra and etcdctl from start to exit, in turns against the same three nodes.</summary>
internal static class LockBench
{
    private const int Pairs = 100;

    public static async Task<int> RunAsync(string lutra)
    {
        await CompareAsync("Lutra", Stores.Lutra(lutra, null, nodes: 3), lutra);
        await CompareAsync("etcd", Stores.Etcd(null, nodes: 3), lutra);
        return 0;
    }

    private static async Task CompareAsync(string store, RealCluster planned, string lutra)
    {
        await using var cluster = await planned.StartedAsync();
        var (ours, theirs) = (new Sample(), new Sample());
        for (var pair = 0; pair < Pairs; pair++)
        {
            ours.Add(await MeasureAsync(lutra, cluster));
            theirs.Add(await MeasureAsync("etcdctl", cluster));
        }

        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"on {store}: etcdctl {theirs.Median / 1000:0.0} ms, lutra {ours.Median / 1000:0.0} ms, "
            + $"ratio {ours.Median / theirs.Median:0.00} (medians of {Pairs})"));
    }

    private static async Task<TimeSpan> MeasureAsync(string client, RealCluster cluster)
    {
        var started = Stopwatch.GetTimestamp();
        await Programs.RunAsync(client, "lock", "bench", $"--endpoints={cluster.Endpoints}", "--", "true");
        return Stopwatch.GetElapsedTime(started);
    }
}
