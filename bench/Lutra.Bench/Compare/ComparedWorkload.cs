using System.Diagnostics;

namespace Lutra.Bench.Compare;

/// <summary>One load for both stores, as flags of the <see cref="LoadGenerator"/>.</summary>
/// <param name="Operations">0 if the flags limit the time instead.</param>
/// <param name="Fill">The flags that store its keys first, if any.</param>
/// <param name="RoundTripMillis">The delay between the nodes. With one, the client calls a follower.</param>
internal sealed record ComparedWorkload(string Name, string Flags, int Operations = 0, string? Fill = null, int RoundTripMillis = 0)
{
    private const string Many = "-conns=10 -clients=200";
    private const string Keys = "-op=preload -conns=4 -clients=16 -total=100000";
    private const string KubeFill = "-op=kube-fill -conns=4 -clients=16 -max-time=170s";

    public static IReadOnlyList<ComparedWorkload> All { get; } =
    [
        new("put-heavy", $"-op=put {Many}", 120_000),
        new("put-long", $"-op=put {Many} -max-time=170s", 1_000_000),
        new("put-paced", "-op=put -conns=9 -clients=50 -rate=500 -max-time=10s"),
        new("put-large", "-op=put -conns=10 -clients=50 -val-size=16384 -keyspace=20000", 12_000),
        new("put-100k", "-op=put -conns=6 -clients=12 -val-size=100000 -keyspace=3000 -text", 2_400),
        new("put-1c", "-op=put", 100, RoundTripMillis: 30),
        new("range-1c", "-op=range -keyspace=100", 100, "-op=preload -total=100", RoundTripMillis: 30),
        new("range-lin", $"-op=range {Many}", 160_000, Keys),
        new("scan-1000", "-op=scan -conns=10 -clients=20", 2_400, Keys),
        new("txn-cas", $"-op=txn-cas {Many} -keyspace=2000", 80_000),
        new("watch-fanout", "-op=watch -conns=10 -watchers=1000", 1_200),
        new("watch-fleet", "-op=watch -conns=2000 -watchers=2000 -default-windows -window=1", 150),
        new("lease-grant", $"-op=lease-grant {Many}", 24_000),
        new("lease-keepalive", $"-op=lease-keepalive {Many}", 100_000),
        new("kube", "-op=kube -conns=9 -clients=200 -max-time=40s", Fill: KubeFill),
    ];

    /// <summary>How long the load runs before it is measured. Managed code needs about 40 seconds on busy cores to be optimized.</summary>
    public int WarmUpSeconds { get; init; }

    public static ComparedWorkload Puts(int clients, int seconds) =>
        new("put", $"-op=put -conns={Math.Min(clients, 10)} -clients={clients} -max-time={seconds}s");

    /// <summary>Starts a cluster in an empty directory, and measures this load on it.</summary>
    public async Task<Measurement> MeasureAsync(Func<string, Task<RealCluster>> start)
    {
        using var directory = new DataDirectory();
        await using var cluster = await start(directory.Path);
        if (Fill is not null)
            await LoadGenerator.RunAsync(cluster, Fill);
        var total = Operations == 0 ? int.MaxValue : Operations;
        var warmUp = Operations == 0 || Name is "watch-fanout" or "watch-fleet" ? 0 : total / 20;
        var endpoints = RoundTripMillis > 0 ? (await LoadGenerator.FindLeaderAsync(cluster)).Followers : null;
        if (WarmUpSeconds > 0)
            await LoadGenerator.RunAsync(cluster, $"{Flags} -total={int.MaxValue} -max-time={WarmUpSeconds}s", endpoints);

        var (cpu, machine, written, started) = (cluster.CpuTime, MachineLoad.Now(), directory.DeviceWrittenBytes(), Stopwatch.GetTimestamp());
        var result = await LoadGenerator.RunAsync(cluster, $"{Flags} -total={total} -warm={warmUp}", endpoints);
        var (used, now) = (cluster.CpuTime - cpu, MachineLoad.Now());
        if (result.Figure("errors") + result.Figure("events_missing") > 0)
            await Console.Error.WriteLineAsync($"{Name}, {cluster.Program[0]}: requests failed or events are missing: {result}");
        var operations = Math.Max(1, result.Figure("ops") + warmUp);
        return new Measurement(
            result.Figure("ops_s"), result.Figure("p99_us"), used.TotalMicroseconds / operations, cluster.PeakBytes,
            cluster.Processes.Max(node => node.AnonymousBytes),
            (directory.DeviceWrittenBytes() - written) / operations, directory.AllocatedBytes(),
            (now.Busy - machine.Busy - used - (now.EndedChildren - machine.EndedChildren)) / Stopwatch.GetElapsedTime(started));
    }
}
