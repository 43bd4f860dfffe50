using System.Globalization;
using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Peers;

/// <summary>
/// Compares REST and gRPC with NATS, ZooKeeper and a <see cref="Stores.Baseline"/>. All clusters stay up and take turns in each workload.
/// </summary>
internal sealed class PeersBench(PeerCluster[] clusters, PeerWorkload[] workloads)
{
    private const int SettleSeconds = 10;
    private const int FillSecondsMax = 120;

    private readonly List<(PeerCluster Cluster, PeerWorkload Workload, JsonElement Figures)> runs = [];

    /// <param name="rest">Workloads (all), then <c>--rounds</c> (3), <c>--seconds</c> (2) and <c>--idle-seconds</c> (60).</param>
    public static async Task<int> RunAsync(string lutra, string[] rest)
    {
        string[] names = [.. rest.TakeWhile(word => !word.StartsWith('-'))];
        var options = LoadOptions.Parse(rest.AsSpan(names.Length));
        var rounds = Math.Max(1, options.Number("rounds", 3));
        var seconds = Math.Max(1, options.Number("seconds", 2));

        // Lutra scrubs and compares its data once a minute, so a shorter sample either misses that or exaggerates it.
        var idleSeconds = Math.Max(1, options.Number("idle-seconds", 60));
        options.RefuseUnknown();
        string[] known = [.. PeerWorkload.All.Select(workload => workload.Name)];
        if (names.Except(known).FirstOrDefault() is { } unknown)
        {
            await Console.Error.WriteLineAsync($"There is no workload {unknown}; there are {string.Join(", ", known)}.");
            return 2;
        }

        PeerCluster[] clusters = [.. StoresBeside(lutra).Select(store => new PeerCluster(store))];
        try
        {
            PeerWorkload[] workloads = [.. PeerWorkload.All.Where(workload => names.Length == 0 || names.Contains(workload.Name))];
            await new PeersBench(clusters, workloads).CompareAsync(rounds, seconds, idleSeconds);
            return 0;
        }
        catch (InvalidOperationException failure)
        {
            await Console.Error.WriteLineAsync(failure.Message);
            return 1;
        }
        finally
        {
            Array.ForEach(clusters, cluster => cluster.Dispose());
        }
    }

    private static IEnumerable<PeerStore> StoresBeside(string lutra)
    {
        yield return PeerStore.Lutra("REST", "rest", lutra);
        yield return PeerStore.Lutra("REST, HTTP/2", "rest2", lutra);
        yield return PeerStore.Lutra("gRPC", "grpc", lutra);
        if (Stores.Baseline is { } baseline)
        {
            yield return PeerStore.Lutra("baseline's REST", "rest", baseline);
            yield return PeerStore.Lutra("baseline's HTTP/2", "rest2", baseline);
            yield return PeerStore.Lutra("baseline's gRPC", "grpc", baseline);
        }

        if (Variable("NATS_BIN") is { } nats)
            yield return PeerStore.Nats(nats);
        if (Variable("ZOOKEEPER_CLASSPATH") is { } classPath)
            yield return PeerStore.ZooKeeper(classPath);
    }

    private static string? Variable(string name)
    {
        if (Environment.GetEnvironmentVariable(name) is { Length: > 0 } value)
            return value;
        Console.Error.WriteLine($"{name} is not set, so that store is left out.");
        return null;
    }

    private async Task CompareAsync(int rounds, int seconds, int idleSeconds)
    {
        await Console.Error.WriteLineAsync("Starting the clusters, and measuring them without load");
        await Task.WhenAll(clusters.Select(cluster => cluster.StartAsync()));
        await Task.Delay(TimeSpan.FromSeconds(SettleSeconds));
        var idleCores = await Task.WhenAll(clusters.Select(cluster => cluster.IdleCoresAsync(idleSeconds)));
        long[] idleBytes = [.. clusters.Select(cluster => cluster.ResidentBytes)];
        long[] idleAnonymousBytes = [.. clusters.Select(cluster => cluster.AnonymousBytes)];
        foreach (var cluster in clusters)
            await WarmUpAsync(cluster);
        for (var round = 1; round <= rounds; round++)
        {
            await Console.Error.WriteLineAsync($"Round {round} of {rounds}");
            await RunRoundAsync(round % 2 == 1 ? clusters : [.. Enumerable.Reverse(clusters)], seconds);
        }

        WriteTable("operations/s", "rate", "N0", moreIsBetter: true);
        WriteTable("p99 in ms", "p99", "N1");
        WriteTable("CPU time in µs", "cpu", "N1");
        var laterCores = await Task.WhenAll(clusters.Select(cluster => cluster.IdleCoresAsync(idleSeconds)));
        WriteHeader("one node");
        WriteRow("idle and empty: % of a core", [.. idleCores.Select(share => share * 100)], "N2");
        WriteRow("idle after the load: % of a core", [.. laterCores.Select(share => share * 100)], "N2");
        WriteRow("idle and empty: MiB", [.. idleBytes.Select(bytes => bytes >> 20)], "N0");
        WriteRow("idle and empty: anonymous MiB", [.. idleAnonymousBytes.Select(bytes => bytes >> 20)], "N0");
        WriteRow("peak MiB", [.. clusters.Select(cluster => cluster.PeakBytes >> 20)], "N0");
    }

    private async Task WarmUpAsync(PeerCluster cluster)
    {
        await Console.Error.WriteLineAsync($"Warming up {cluster.Store.Name}");
        await cluster.RunAsync(PeerWorkload.Fill, FillSecondsMax);

        // The workloads alternate, because a JIT compiles again when it meets another kind of request.
        const int TurnSeconds = 2;
        var own = Array.FindAll(workloads, cluster.Store.Runs);
        for (var turn = 0; own.Length > 0 && turn * TurnSeconds <= cluster.Store.WarmUpSeconds; turn++)
            await cluster.RunAsync(own[turn % own.Length], TurnSeconds);
    }

    private async Task RunRoundAsync(PeerCluster[] order, int seconds)
    {
        foreach (var workload in workloads)
        {
            foreach (var cluster in order.Where(cluster => cluster.Store.Runs(workload)))
                runs.Add((cluster, workload, await cluster.RunAsync(workload, seconds)));
        }
    }

    private void WriteTable(string title, string figure, string format, bool moreIsBetter = false)
    {
        WriteHeader(title);
        foreach (var workload in workloads)
        {
            var figures = runs.Where(run => run.Workload == workload).ToLookup(run => run.Cluster, run => run.Figures.Figure(figure));
            var medians = clusters.Select(cluster => Measurement.MedianOf(figures[cluster].DefaultIfEmpty(double.NaN)));
            WriteRow($"`{workload.Name}`", [.. medians], format, moreIsBetter);
        }
    }

    private void WriteHeader(string title)
    {
        Console.WriteLine($"\n| {title} | {string.Join(" | ", clusters.Select(cluster => cluster.Store.Name))} |");
        Console.WriteLine($"|{string.Concat(Enumerable.Repeat(" --- |", clusters.Length + 1))}");
    }

    /// <summary>A figure of Lutra is bold if another store is equal or better. NaN leaves a cell empty.</summary>
    private void WriteRow(string title, double[] figures, string format, bool moreIsBetter = false)
    {
        double[] rivals = [.. figures.Where((_, at) => !clusters[at].Store.IsLutra)];
        var cells = figures.Select((figure, at) =>
        {
            var isLost = clusters[at].Store.IsLutra && rivals.Any(rival => moreIsBetter ? rival >= figure : rival <= figure);
            var text = double.IsNaN(figure) ? "" : figure.ToString(format, CultureInfo.InvariantCulture);
            return isLost ? $"**{text}**" : text;
        });
        Console.WriteLine($"| {title} | {string.Join(" | ", cells)} |");
    }
}
