using System.Diagnostics;
using System.Globalization;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;

namespace Lutra.Bench.Following;

/// <summary>Saturates three members of etcd with puts, in alternating runs with no standby, with one of one node, and of three.</summary>
internal static class LagBench
{
    private static readonly int[] FollowerNodes = [1, 3];

    /// <param name="options"><c>--rounds</c> (5) and <c>--seconds</c> (10).</param>
    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var (rounds, seconds) = (Math.Max(1, options.Number("rounds", 5)), Math.Max(1, options.Number("seconds", 10)));
        options.RefuseUnknown();
        List<(int Nodes, Figures Alone, Figures Followed)> pairs = [];
        for (var round = 1; round <= rounds; round++)
        {
            var alone = await MeasureAsync(lutra, nodes: 0, seconds);
            foreach (var nodes in FollowerNodes)
                pairs.Add((nodes, alone, await MeasureAsync(lutra, nodes, seconds)));
        }

        Console.WriteLine("| standby | etcd's puts/s | compared with no standby | etcd's CPU for each put | greatest lag |");
        Console.WriteLine("| --- | --- | --- | --- | --- |");
        foreach (var row in pairs.GroupBy(pair => pair.Nodes))
        {
            var perSecond = Measurement.MedianOf(row.Select(pair => pair.Followed.PerSecond));
            var throughput = Measurement.MedianOf(row.Select(pair => pair.Followed.PerSecond / pair.Alone.PerSecond));
            double[] cpu = [.. row.Select(pair => pair.Followed.CpuMicros / pair.Alone.CpuMicros)];
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {row.Key} | {perSecond:0} | {throughput:0.00} "
                + $"| {Measurement.MedianOf(cpu):0.00} ({cpu.Min():0.00} to {cpu.Max():0.00}) "
                + $"| {row.Max(pair => pair.Followed.Lag).TotalMilliseconds:0} ms |"));
        }

        return 0;
    }

    private static async Task<Figures> MeasureAsync(string lutra, int nodes, int seconds)
    {
        using var directory = new DataDirectory();
        await using var etcd = await new Deployment(Nodes: 3, RoundTripMillis: 0).StartEtcdAsync(directory.Path);
        await using var follower = nodes == 0 ? null : FollowSteps.StartFollower(lutra, etcd, nodes);
        if (follower is not null)
            await FollowSteps.UntilReportsAsync(follower, "last_equal");

        var (cpu, followerCpu) = (etcd.CpuTime, follower?.CpuTime ?? default);
        var (machine, started) = (MachineLoad.Now(), Stopwatch.GetTimestamp());
        var load = LoadGenerator.RunAsync(etcd, $"{ComparedWorkload.Puts(clients: 200, seconds).Flags} -total={int.MaxValue}");
        var lag = await LagProbe.MeasureAsync(etcd, follower, load);
        var (result, now) = (await load, MachineLoad.Now());
        (cpu, followerCpu) = (etcd.CpuTime - cpu, (follower?.CpuTime ?? default) - followerCpu);
        var others = now.Busy - machine.Busy - cpu - followerCpu - (now.EndedChildren - machine.EndedChildren);
        var figures = new Figures(result.Figure("ops_s"), cpu.TotalMicroseconds / result.Figure("ops"), lag);
        await Console.Error.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{nodes} nodes follow: {figures.PerSecond:0} puts/s, {result.Figure("errors")} failed, {figures.CpuMicros:0} µs in etcd and "
            + $"{followerCpu.TotalMicroseconds / result.Figure("ops"):0} µs in Lutra, lag {lag.TotalMilliseconds:0} ms; "
            + $"other programs used {others / Stopwatch.GetElapsedTime(started):0.0} cores"));
        return figures;
    }

    /// <param name="CpuMicros">CPU time of all members of etcd for each put.</param>
    private sealed record Figures(double PerSecond, double CpuMicros, TimeSpan Lag);
}
