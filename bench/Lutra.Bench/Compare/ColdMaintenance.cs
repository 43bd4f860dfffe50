using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Lutra.Bench.Compare;

/// <summary>
/// Loads a cold cluster that has twenty quotas at half its rate, while it changes its leader, writes a base copy and sends a snapshot.
/// </summary>
/// <param name="seconds">The length of one round of the load. Rounds follow each other until that work is done.</param>
internal sealed class ColdMaintenance(RealCluster cluster, string lutra, int keys, int seconds)
{
    private const int Quotas = 20;

    // Ten times what a key and its value take.
    private const long QuotaBytesPerKey = 3000;

    // The load generator's keys are "k/" and a number of this length.
    private const int KeyDigits = 22;

    private readonly string backup = Path.Combine(cluster.Folder, "backup");

    /// <returns>False if a call failed, or a node exceeded the memory limit.</returns>
    public async Task<bool> RunAsync(int memoryMebibytes)
    {
        var rate = Math.Max(1, (int)(await LoadAsync(rate: 0, seed: 1)).Figure("ops_s") / 2);
        await SetQuotasAsync();

        // The first base copy begins at once, and the nodes have neither cached blocks nor estimates of the quotas.
        cluster.KillAll();
        cluster.More = [.. cluster.More, $"--backup-to={backup}"];
        cluster.StartAll();
        await cluster.ReadyAsync();

        var began = Stopwatch.GetTimestamp();
        var work = MaintainAsync();
        List<JsonElement> rounds = [];
        while (!work.IsCompleted)
        {
            rounds.Add(await LoadAsync(rate, seed: rounds.Count + 2));
            await Console.Error.WriteLineAsync($"During maintenance: {rounds[^1]}");
        }

        await work;
        var failed = rounds.Sum(round => round.Figure("errors"));
        var achieved = rounds.Sum(round => round.Figure("ops")) / rounds.Sum(round => round.Figure("secs"));
        var peakMebibytes = cluster.PeakBytes / 1024.0 / 1024;
        Console.WriteLine();
        Console.WriteLine($"With {Quotas} quotas, a base copy and a snapshot{(cluster.Nodes > 1 ? ", and a change of leader" : "")}:");
        Console.WriteLine("| offered/s | served/s | seconds | failed calls | slowest call (ms) | peak memory (MiB) |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- |");
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {rate} | {achieved:0} | {Stopwatch.GetElapsedTime(began).TotalSeconds:0} | {failed} "
            + $"| {rounds.Max(round => round.Figure("max_us")) / 1000:0} | {peakMebibytes:0} |"));
        return failed == 0 && peakMebibytes <= memoryMebibytes;
    }

    /// <param name="rate">Calls per second; 0 for as many as possible.</param>
    private Task<JsonElement> LoadAsync(int rate, int seed) => LoadGenerator.RunAsync(
        cluster,
        $"-op=mixed -read-frac=0.5 -conns=9 -clients=200 -rate={rate} -keyspace={keys} -seed={seed} -total={int.MaxValue} "
        + $"-max-time={seconds}s");

    private async Task SetQuotasAsync()
    {
        var freeDigits = (int)Math.Log10(Math.Max(1, keys / Quotas));
        var bytes = QuotaBytesPerKey * (long)Math.Pow(10, freeDigits);
        var prefixes = Enumerable.Range(0, Quotas).Select(quota => $"{quota}".PadLeft(KeyDigits - freeDigits, '0'));
        var file = Path.Combine(cluster.Folder, "access.yaml");
        await File.WriteAllLinesAsync(file, ["quotas:", .. prefixes.Select(digits => $"  - {{prefix: k/{digits}, bytes: {bytes}}}")]);
        await Programs.RunAsync(lutra, "auth", "apply", file, "--yes", "--timeout=60s", "--endpoints", cluster.Endpoints);
    }

    private async Task MaintainAsync()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromHours(1));
        var next = (await cluster.LeaderAsync() + 1) % cluster.Nodes;
        var snapshot = DownloadAsync(next, patience.Token);
        await Task.Delay(TimeSpan.FromSeconds(seconds / 2.0));
        if (cluster.Nodes > 1)
            await cluster.Client.MoveLeaderAsync(cluster.Options.NameOf(next));
        await snapshot;
        while (!HasBaseCopy())
            await Task.Delay(TimeSpan.FromSeconds(1), patience.Token);
    }

    private async Task DownloadAsync(int node, CancellationToken cancellationToken)
    {
        using var http = new HttpClient();
        await using var snapshot = await http.GetStreamAsync(new Uri(cluster.Url(node), "/snapshot"), cancellationToken);
        await snapshot.CopyToAsync(Stream.Null, cancellationToken);
    }

    // The manifest of a copy is written after its parts.
    private bool HasBaseCopy() => Directory.Exists(backup)
        && Directory.EnumerateDirectories(backup, "bases", SearchOption.AllDirectories).SelectMany(Directory.EnumerateFiles).Any();
}
