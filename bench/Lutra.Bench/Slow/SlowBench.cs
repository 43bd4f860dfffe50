using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Slow;

/// <summary>
/// The latency of clients that send at a fixed rate and never move, from ten seconds after one node has become slow. Each figure is that
/// of the worst node in its group.
/// </summary>
internal static class SlowBench
{
    private const int SettleSeconds = 10;

    private static readonly string[] Rows = ["healthy", "disk-leader", "disk-follower", "link-leader", "pause-leader", "cut-follower"];
    private static readonly string[] MoreRows = ["link-follower", "pause-follower"];
    private static readonly string[] StoreNames = ["etcd", "lutra"];

    /// <param name="words">Rows and stores, by default those of the manual's table, and then options.</param>
    public static async Task<int> RunAsync(string lutra, string[] words)
    {
        string[] names = [.. words.TakeWhile(word => !word.StartsWith('-'))];
        string[] known = [.. Rows, .. MoreRows, .. StoreNames];
        if (names.Except(known).Any())
        {
            await Console.Error.WriteLineAsync($"Choose from {string.Join(", ", known)}.");
            return 2;
        }

        var options = LoadOptions.Parse(words.AsSpan(names.Length));
        var plan = new Plan(
            options.Number("nodes", 3), options.Number("rate", 100), options.Number("seconds", 5),
            options.Number("disk-ms", 300), options.Number("link-ms", 100), options.Number("pause-ms", 200));
        options.RefuseUnknown();
        Console.WriteLine($"{plan}. Median / p99 in milliseconds.\n");
        Console.WriteLine("| fault | store | clients at | put | linearizable read | failed | elections |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- | --- |");
        foreach (var row in names.Except(StoreNames).ToArray() is [_, ..] rows ? rows : Rows)
        {
            foreach (var store in names.Intersect(StoreNames).ToArray() is [_, ..] stores ? stores : StoreNames)
                await MeasureAsync(row, store, store == "etcd" ? [Stores.EtcdProgram] : [.. LutraProcess.CommandOf(lutra), "etcd"], plan);
        }

        return 0;
    }

    private static async Task MeasureAsync(string row, string store, string[] program, Plan plan)
    {
        var fault = row.Split('-')[0];
        using var data = new DataDirectory();
        var options = ClusterOptions.Etcd(plan.Nodes, program) with { Folder = data.Path, Tls = MutualTls.ClientsAndPeers };
        await using var cluster = await new ImpairedCluster(options, fault == "disk" ? plan.DiskMillis : 0).StartedAsync();
        var leader = row.EndsWith("leader", StringComparison.Ordinal) ? 0 : 1;
        await cluster.UntilAsync(async () =>
        {
            await cluster.ClientOf(await cluster.LeaderAsync()).MoveLeaderAsync(options.NameOf(leader));
            return await cluster.LeaderAsync() == leader;
        });

        // Warms the nodes up.
        await LoadAsync(cluster, plan.Rate, seconds: 2);
        var term = await TermAsync();
        if (fault == "link")
            cluster.LinkMillis = plan.LinkMillis;
        else if (fault == "pause")
            cluster.Starve(plan.PauseMillis);
        else if (fault == "cut")
            cluster.CutFrom = leader;
        if (fault != "healthy")
            await Task.Delay(TimeSpan.FromSeconds(SettleSeconds));

        var results = await LoadAsync(cluster, plan.Rate, plan.Seconds);
        var elections = await TermAsync() - term;
        Console.WriteLine($"| {row} | {store} | the others | {Describe(results[1..])} | {elections} |");
        Console.WriteLine($"| {row} | {store} | that node | {Describe(results[..1])} | {elections} |");

        async Task<ulong> TermAsync() => (await cluster.ClientOf(plan.Nodes - 1).StatusAsync()).Term;
    }

    private static Task<JsonElement[]> LoadAsync(RealCluster cluster, int rate, int seconds)
    {
        var flags = $"-op=mixed -read-frac=0.5 -keyspace=1000 -clients={3 * rate} -rate={rate} -total={rate * seconds} -call-timeout=2s";
        return Task.WhenAll(cluster.All.Select(node => LoadGenerator.RunAsync(cluster, $"{flags} -seed={node}", cluster.Address(node))));
    }

    private static string Describe(JsonElement[] results)
    {
        var (done, failed) = (results.Sum(result => result.Figure("ops")), results.Sum(result => result.Figure("errors")));
        return done == 0 ? "- | - | all" : $"{Latency("write")} | {Latency("read")} | {failed}";

        string Latency(string kind) => $"{Worst($"{kind}_p50_us"):F1} / {Worst($"{kind}_p99_us"):F1}";
        double Worst(string figure) => results.Max(result => result.Figure(figure)) / 1000;
    }

    /// <param name="Rate">Calls a second at each node.</param>
    private sealed record Plan(int Nodes, int Rate, int Seconds, int DiskMillis, int LinkMillis, int PauseMillis);
}
