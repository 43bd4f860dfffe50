using System.Text.Json;
using Lutra.Bench.Load;

namespace Lutra.Bench;

/// <summary>What the access log costs: a node that logs every request, beside one without a log.</summary>
internal static class AccessLogBench
{
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (rounds, seconds) = (options.Number("rounds", 11), options.Number("seconds", 2));
        options.RefuseUnknown();
        var folder = Directory.CreateTempSubdirectory("lutra-bench-");
        try
        {
            await using var off = await Stores.Lutra(lutra, folder: null, nodes: 1).StartedAsync();
            await using var on = await Stores.Lutra(lutra, folder: null, nodes: 1, $"--access-log={folder.FullName}/log").StartedAsync();
            foreach (var workload in (string[])["range", "put"])
            {
                // In pairs, so that other work on the machine affects both alike.
                var pairs = new List<(double Off, double On)>();
                for (var round = 0; round < rounds; round++)
                    pairs.Add((await MeasureAsync(off, workload), await MeasureAsync(on, workload)));
                var ratios = pairs.Select(pair => pair.On / pair.Off).Order().ToArray();
                Console.WriteLine(
                    $"{workload,-5}  off {pairs.Average(pair => pair.Off),7:F0}/s  on {pairs.Average(pair => pair.On),7:F0}/s  "
                    + $"median ratio {ratios[rounds / 2]:F2} ({ratios[0]:F2} to {ratios[^1]:F2})");
            }

            var dropped = (await on.MetricsAsync())["lutra_access_log_dropped_total"];
            Console.WriteLine($"{dropped} lines dropped; the files have {folder.GetFiles().Sum(file => file.Length) / 1e6:F1} MB");
            return dropped == 0 ? 0 : 1;
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        async Task<double> MeasureAsync(RealCluster node, string workload)
        {
            using var json = JsonDocument.Parse(await Programs.RunAsync(
                lutra, "bench", workload, $"--seconds={seconds}", "--warm-up=1", "--keys=2000", "-o", "json", "-s", node.Endpoints));
            return json.RootElement.GetProperty("per_second").GetDouble();
        }
    }
}
