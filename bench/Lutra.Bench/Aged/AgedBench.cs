using System.Diagnostics;
using System.Globalization;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Aged;

/// <summary>Compares the CPU time of the same requests on a fresh node, an aged one and an aged etcd. Nothing is compacted.</summary>
internal static class AgedBench
{
    // The kernel reports CPU time in hundredths of a second.
    private static readonly TimeSpan MeasuredCpu = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepTimeMax = TimeSpan.FromMinutes(1);

    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var deleted = options.Number("deleted", 1_000_000);
        options.RefuseUnknown();
        List<Column> columns =
        [
            await MeasureAsync("fresh Lutra", folder => Stores.Lutra(lutra, folder, nodes: 1), deleted: 0),
            await MeasureAsync("aged Lutra", folder => Stores.Lutra(lutra, folder, nodes: 1), deleted),
            await MeasureAsync("aged etcd", folder => Stores.Etcd(folder, nodes: 1), deleted),
        ];
        if (Stores.Baseline is { } baseline)
            columns.Add(await MeasureAsync("aged baseline", folder => Stores.Lutra(baseline, folder, nodes: 1), deleted));

        WriteRow("CPU time in ms", columns.Select(column => column.Store));
        WriteRow("---", columns.Select(_ => "---"));
        foreach (var row in columns[0].Costs.Keys)
            WriteRow(row, columns.Select(column => Millis(column.Costs[row])));
        return 0;
    }

    private static async Task<Column> MeasureAsync(string store, Func<string, RealCluster> plan, int deleted)
    {
        await Console.Error.WriteLineAsync($"{store}: writing and deleting {deleted} keys under each of three prefixes");
        using var directory = new DataDirectory();
        await using var cluster = await plan(directory.Path).StartedAsync();
        var workloads = new AgedWorkloads(cluster.Client);
        await workloads.AgeAsync(deleted);

        await Console.Error.WriteLineAsync($"{store}: measuring");
        var costs = new OrderedDictionary<string, TimeSpan>
        {
            ["lock: acquire and release"] = await MeanCostAsync(cluster, workloads.UseLockAsync),
            ["queue: put, read the head, delete"] = await MeanCostAsync(cluster, workloads.UseQueueAsync),
            ["registry: list 20 services"] = await MeanCostAsync(cluster, workloads.ListServicesAsync),
            ["registry: put and delete"] = await MeanCostAsync(cluster, workloads.JoinAndLeaveAsync),
            ["hot key: put and get"] = await MeanCostAsync(cluster, workloads.UseHotKeyAsync),
        };

        cluster.Kill(0);
        cluster.Start(0);
        await cluster.ReadyAsync();
        costs["restart after a kill"] = cluster.CpuTime;
        var before = await cluster.SettleAsync();
        await workloads.ListServicesAsync();
        costs["registry: first list after the restart"] = cluster.CpuTime - before;
        return new Column(store, costs);
    }

    private static async Task<TimeSpan> MeanCostAsync(RealCluster cluster, Func<Task> use)
    {
        await use();
        var before = await cluster.SettleAsync();
        var (elapsed, uses) = (Stopwatch.StartNew(), 0);
        for (; cluster.CpuTime - before < MeasuredCpu && elapsed.Elapsed < StepTimeMax; uses++)
            await use();
        return (cluster.CpuTime - before) / uses;
    }

    private static string Millis(TimeSpan time) => time == TimeSpan.Zero
        ? "below 10"
        : time.TotalMilliseconds.ToString(time.TotalMilliseconds < 10 ? "0.00" : "N0", CultureInfo.InvariantCulture);

    private static void WriteRow(string name, IEnumerable<string> cells) => Console.WriteLine($"| {name} | {string.Join(" | ", cells)} |");

    private sealed record Column(string Store, OrderedDictionary<string, TimeSpan> Costs);
}
