using System.Diagnostics;

namespace Lutra.Bench.Compare;

/// <summary>One load for both stores, as flags of the <see cref="LoadGenerator"/>.</summary>
/// <param name="Operations">For one node; three nodes get two fifths. 0 if the flags limit the time instead.</param>
/// <param name="Fill">The flags that store its keys first, if any.</param>
internal sealed record ComparedWorkload(string Name, string Flags, int Operations = 0, string? Fill = null)
{
    private const string Many = "-conns=10 -clients=200";
    private const string Keys = "-op=preload -conns=4 -clients=16 -total=100000";
    private const string Kube = "-op=kube -conns=9 -clients=200";
    private const string KubeFill = "-op=kube-fill -conns=4 -clients=16 -max-time=170s";

    public static IReadOnlyList<ComparedWorkload> All { get; } =
    [
        new("put", $"-op=put {Many}", 300_000),
        new("put-1000c", "-op=put -conns=100 -clients=1000", 300_000),
        new("put-large", "-op=put -conns=10 -clients=50 -val-size=16384 -keyspace=20000", 30_000),
        new("put-1c", "-op=put", 20_000),
        new("put-paced", "-op=put -conns=9 -clients=50 -rate=500 -max-time=10s"),
        new("get", $"-op=range {Many}", 400_000, Keys),
        new("mixed", $"-op=mixed {Many}", 250_000, Keys),
        new("range", "-op=scan -conns=10 -clients=20", 6_000, Keys),
        new("cas", $"-op=txn-cas {Many} -keyspace=2000", 200_000),
        new("watch", "-op=watch -conns=10 -watchers=1000", 3_000),
        new("lease-grant", $"-op=lease-grant {Many}", 60_000),
        new("lease-keepalive", $"-op=lease-keepalive {Many}", 700_000),
        new("kube", $"{Kube} -max-time=40s", Fill: KubeFill),
        new("kube-paced", $"{Kube} -rate=2000 -max-time=40s", Fill: KubeFill),
        new("kube-large", $"{Kube} -kube-nodes=50000 -compact-every=20s -max-time=60s", Fill: $"{KubeFill} -kube-nodes=50000"),
    ];

    public static ComparedWorkload Puts(int clients, int seconds) =>
        new("put", $"-op=put -conns={Math.Min(clients, 10)} -clients={clients} -max-time={seconds}s");

    /// <summary>Starts a cluster in an empty directory, and measures this load on it.</summary>
    public async Task<Measurement> MeasureAsync(Func<string, Task<ComparedCluster>> start)
    {
        using var directory = new DataDirectory();
        using var cluster = await start(directory.Path);
        if (Fill is not null)
            await LoadGenerator.RunAsync(cluster, Fill);
        var total = Operations == 0 ? int.MaxValue : cluster.Processes.Count == 1 ? Operations : Operations * 2 / 5;
        var warmUp = Operations == 0 || Name == "watch" ? 0 : total / 20;

        var (cpu, machine, written, started) = (cluster.CpuTime, MachineLoad.Now(), directory.DeviceWrittenBytes(), Stopwatch.GetTimestamp());
        var result = await LoadGenerator.RunAsync(cluster, $"{Flags} -total={total} -warm={warmUp}");
        var (used, now) = (cluster.CpuTime - cpu, MachineLoad.Now());
        if (result.Figure("errors") + result.Figure("events_missing") > 0)
            await Console.Error.WriteLineAsync($"{Name}, {cluster.Processes[0].Process.ProcessName}: requests failed or events are missing: {result}");
        var operations = Math.Max(1, result.Figure("ops") + warmUp);
        return new Measurement(
            result.Figure("ops_s"), result.Figure("p50_us"), result.Figure("p99_us"), used.TotalMicroseconds / operations, cluster.PeakBytes,
            (directory.DeviceWrittenBytes() - written) / operations, directory.AllocatedBytes(),
            (now.Busy - machine.Busy - used - (now.EndedChildren - machine.EndedChildren)) / Stopwatch.GetElapsedTime(started));
    }
}
