using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using Lutra.Bench.Load;

namespace Lutra.Bench.Compare;

/// <summary>
/// What continuous backup to a directory on the same disk costs, in alternating pairs of runs, and what a restore lacks after all nodes were
/// killed under that load.
/// </summary>
internal static class BackupBench
{
    private const int Nodes = 3;
    private const int Keys = 100_000;

    /// <param name="options"><c>--pairs</c> (5) and <c>--seconds</c> (8).</param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (rounds, seconds) = (Math.Max(1, options.Number("pairs", 5)), Math.Max(1, options.Number("seconds", 8)));
        options.RefuseUnknown();
        var puts = ComparedWorkload.Puts(clients: 64, seconds);
        List<Measurement> ratios = [];
        for (var round = 0; round < rounds; round++)
        {
            var without = await puts.MeasureAsync(folder => Stores.Lutra(lutra, folder, Nodes).StartedAsync());
            var backedUp = await puts.MeasureAsync(folder => StartAsync(lutra, folder));
            ratios.Add(backedUp.DividedBy(without));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{without.PerSecond:0} puts/s without a backup, {backedUp.PerSecond:0} with one; other programs used {without.OtherCores:0.0} and {backedUp.OtherCores:0.0} cores"));
        }

        var median = Measurement.Median(ratios);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"With a backup: {median.PerSecond:0.00} times the throughput, {median.CpuMicros:0.00} times the CPU for each put."));
        for (var round = 0; round < rounds; round++)
        {
            var lost = await DestroyAsync(lutra, after: TimeSpan.FromSeconds(4 + ((double)round / rounds)));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"All nodes killed: the restore lacks the writes of the last {lost.TotalSeconds:0.00} s."));
        }

        return 0;
    }

    private static Task<RealCluster> StartAsync(string lutra, string folder) =>
        Stores.Lutra(lutra, folder, Nodes, $"--backup-to={Path.Combine(folder, "backup")}").StartedAsync();

    /// <summary>The time from the acknowledgement of the first lost write until the kill.</summary>
    private static async Task<TimeSpan> DestroyAsync(string lutra, TimeSpan after)
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, $"backup-{Path.GetRandomFileName()}")).FullName;
        try
        {
            List<(long Revision, TimeSpan At)> acknowledged = [];
            await using (var cluster = await StartAsync(lutra, folder))
            {
                using var load = LutraProcess.Run(
                    [.. cluster.Program, "bench", "put", "--endpoints", cluster.Endpoints, "--seconds", "60", "--keys", $"{Keys}"]);
                using var http = new HttpClient();
                for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < after;)
                {
                    using var response = await http.PutAsync(
                        $"{cluster.Url(0)}key/probe", new StringContent("""{"value":""}""", new MediaTypeHeaderValue("application/json")));
                    acknowledged.Add((RevisionIn(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), "revision"), Stopwatch.GetElapsedTime(started)));
                }

                foreach (var node in cluster.Processes)
                    node.Usage.Kill();
            }

            var report = await Programs.RunAsync(lutra, "backup", "restore", $"{folder}/backup", "--dir", $"{folder}/new", "-o", "json");
            var restored = RevisionIn(report, "snapshot_revision");
            return acknowledged[^1].At - acknowledged.FirstOrDefault(write => write.Revision > restored, acknowledged[^1]).At;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static long RevisionIn(string text, string field)
    {
        using var json = JsonDocument.Parse(text);
        return json.RootElement.GetProperty(field).GetInt64();
    }
}
