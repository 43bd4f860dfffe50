using System.Diagnostics;
using Lutra.Bench.Compare;
using Lutra.Bench.Load.Grpc;
using Lutra.Client;

namespace Lutra.Bench.Load;

/// <summary>Compares the CPU time of large requests with that of a tenth of their size, on a single node and on a follower.</summary>
internal sealed class GrowthBench(RealCluster cluster, int measuredNode, ILutraClient client, int keys)
{
    private const string Prefix = "session/";
    private const string Refusals = "lutra_block_cache_refusals_total";
    private const int Callers = 64;
    private const int BatchKeys = 100;
    private const int PageKeys = 1000;
    private const int KeysPerWatch = 10;

    private static readonly TimeSpan LongTtl = TimeSpan.FromDays(1);
    private static readonly KeyRange Range = Do.DeletePrefix(Prefix).Range;

    private readonly OrderedDictionary<string, Cost> costs = [];

    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var keys = options.Number("keys", 200_000);
        var nodes = options.Number("nodes", 1);
        var memoryMib = options.Number("memory-mib", 256);
        options.RefuseUnknown();
        var few = await MeasureAsync(lutra, nodes, memoryMib, keys / 10);
        var many = await MeasureAsync(lutra, nodes, memoryMib, keys);

        var role = nodes == 1 ? "a single node" : "a follower";
        Console.WriteLine($"| CPU seconds of {role} | {keys / 10} keys | {keys} keys | ratio | background work of each | refused blocks |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- |");
        foreach (var (row, cost) in many)
        {
            var background = $"{few[row].Background.TotalSeconds:F2}, {cost.Background.TotalSeconds:F2}";
            Console.WriteLine($"| {row} | {Compared(few[row].Request, cost.Request)} | {background} | {cost.Refusals} |");
        }

        Console.WriteLine($"| all of them, with background work | {Compared(TotalOf(few), TotalOf(many))} | | |");
        return 0;
    }

    private static string Compared(TimeSpan small, TimeSpan large) => $"{small.TotalSeconds:F2} | {large.TotalSeconds:F2} | {large / small:F1}";

    private static TimeSpan TotalOf(OrderedDictionary<string, Cost> costs) =>
        costs.Values.Aggregate(TimeSpan.Zero, (sum, cost) => sum + cost.Request + cost.Background);

    private static async Task<OrderedDictionary<string, Cost>> MeasureAsync(string lutra, int nodes, int memoryMib, int keys)
    {
        using var directory = new DataDirectory();
        string[] flags = [$"--memory-limit={memoryMib}MiB", ClusterOptions.StableLeader];
        await using var cluster = await Stores.Lutra(lutra, directory.Path, nodes, flags).StartedAsync();
        var leader = await cluster.LeaderAsync();
        var bench = new GrowthBench(cluster, (leader + 1) % nodes, cluster.Connect([cluster.Url(leader)], TimeSpan.FromMinutes(10)), keys);
        await bench.MeasureAllAsync();
        return bench.costs;
    }

    private async Task MeasureAllAsync()
    {
        var writing = Stopwatch.StartNew();
        await PutAsync(client, LongTtl);
        writing.Stop();
        var filled = (await client.StatusAsync()).Revision;
        await MeasureAsync("page backwards through the keys", keys, PageBackwardsAsync);
        await MeasureAsync("delete keys that each have a lease", keysLeft: 0, async () => await client.DeletePrefixAsync(Prefix));

        var undo = new UndoRequest(new Revision(filled.Value + 1)) { DropEndedLeases = true };
        await MeasureAsync("undo that", keys, async () => await client.History.UndoAsync(undo).CountAsync());
        await MeasureAsync("delete keys without leases", keysLeft: 0, async () => await client.DeletePrefixAsync(Prefix));

        var revert = new RevertRequest(Range, filled) { DropEndedLeases = true };
        await MeasureAsync("revert the deletions", keys, async () => await client.History.RevertAsync(revert).CountAsync());

        var lease = (await client.GrantLeaseAsync((long)LongTtl.TotalSeconds)).Lease;
        foreach (var batch in Enumerable.Range(0, keys).Chunk(BatchKeys))
            await client.TransactAsync(new TransactionOperation([], [.. batch.Select(key => Do.Put(Prefix + key, "x", lease))], []));
        await MeasureAsync("revoke a lease that has all keys", keysLeft: 0, async () => await client.RevokeLeaseAsync(lease));

        // The first lease must not expire before the last is granted and the merges have ended.
        var ttl = (1.5 * writing.Elapsed) + TimeSpan.FromSeconds(10);
        await PutAsync(client, ttl);
        await MeasureAsync("let a lease for each key expire, with ids from idempotency keys", keysLeft: 0, WaitForExpiryAsync);

        await using var plain = new LutraClient(new LutraClientOptions { Endpoints = [.. cluster.Urls], AddIdempotencyKeys = false });
        await PutAsync(plain, ttl);
        await MeasureAsync("the same with ids that the server draws", keysLeft: 0, WaitForExpiryAsync);
        await MeasureWatchesAsync(keys / KeysPerWatch);
    }

    private async Task MeasureWatchesAsync(int count)
    {
        var revisions = new Revision[count];
        await Parallel.ForAsync(
            0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers },
            async (key, token) => revisions[key] = (await client.PutAsync(Prefix + key, "x", token)).Revision);
        var order = Enumerable.Range(0, count).ToArray();
        new Random(1).Shuffle(order);

        using var watches = new KeyWatches(cluster.Url(measuredNode).Port);
        await MeasureAsync($"resume a watch for every {KeysPerWatch} keys, each at its own revision", count, async () =>
        {
            foreach (var key in order)
                watches.Open(Prefix + key, revisions[key]);
            await watches.UntilEventsAsync(count);
        });
        await MeasureAsync("delete the keys of those watches", keysLeft: 0, async () =>
        {
            await client.DeletePrefixAsync(Prefix);
            await watches.UntilEventsAsync(2 * count);
        });
    }

    private Task PutAsync(ILutraClient writer, TimeSpan ttl) => Parallel.ForAsync(
        0, keys, new ParallelOptions { MaxDegreeOfParallelism = Callers },
        async (key, token) => await writer.PutAsync(Prefix + key, "x", TimeSpan.FromSeconds((long)ttl.TotalSeconds), token));

    private async Task PageBackwardsAsync()
    {
        var request = new RangeOperation(Range, Limit: PageKeys, Descending: true);
        while (await cluster.ClientOf(measuredNode).RangeAsync(request) is { More: true } page)
            request = request with { Range = Range with { End = page.KeyValues[^1].Key } };
    }

    private async Task WaitForExpiryAsync()
    {
        if (await MetricAsync("lutra_leases") != keys)
            throw new InvalidOperationException("Some leases expired before the measurement began, because the machine is too busy.");
        while (await MetricAsync("lutra_leases") > 0)
            await Task.Delay(TimeSpan.FromSeconds(1));
    }

    /// <summary>Background work is counted apart, because merges and hashes also cover what earlier requests have stored.</summary>
    private async Task MeasureAsync(string row, int keysLeft, Func<Task> request)
    {
        await Console.Error.WriteLineAsync($"{keys} keys: {row}");
        await cluster.SettleAsync();
        var refusals = await MetricAsync(Refusals);
        var before = await CpuOnceAppliedAsync();
        var backgroundBefore = cluster.BackgroundCpuOf(measuredNode);
        await request();
        var applied = await CpuOnceAppliedAsync();
        await cluster.SettleAsync();
        var background = cluster.BackgroundCpuOf(measuredNode) - backgroundBefore;
        costs[row] = new Cost(applied - before, background, await MetricAsync(Refusals) - refusals);
        if ((await client.RangeAsync(new RangeOperation(Range, CountOnly: true))).Count is var count && count != keysLeft)
            throw new InvalidOperationException($"After the step '{row}' there are {count} keys, not {keysLeft}.");
    }

    /// <summary>Without that of the background work.</summary>
    private async Task<TimeSpan> CpuOnceAppliedAsync()
    {
        // A linearizable read returns once the node has applied all that came before.
        await cluster.ClientOf(measuredNode).GetAsync(Prefix);
        return cluster.Process(measuredNode).Usage.TotalProcessorTime - cluster.BackgroundCpuOf(measuredNode);
    }

    private async Task<long> MetricAsync(string name) => (long)(await cluster.MetricsAsync(measuredNode))[name];

    private readonly record struct Cost(TimeSpan Request, TimeSpan Background, long Refusals);
}
