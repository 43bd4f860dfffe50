using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Runs.Slowness;

/// <summary>The disks of a minority stay slow. Their nodes must serve as fast as before, then crash while ahead of their logs.</summary>
internal static class SlowDiskScript
{
    public const string Title = "lasting-slow-disk";

    private const int Crashes = 3;

    public static void Run(MistakeWorld world)
    {
        var cluster = new SlowCluster(world);
        var slow = cluster.ChooseMinority(withLeader: world.Random.Chance(0.5));
        foreach (var node in slow)
        {
            node.Disk.LatencyMax = world.Random.LogUniform(TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(600));
            world.Note(node, $"its disk takes up to {node.Disk.LatencyMax.TotalMilliseconds:F0} ms from now on");
            world.Forbid(() => ClaimsMoreThanItsLog(node), "I24 no file is ahead of the log", $"node {node.Label} gives false evidence");
        }

        cluster.RequireFast(world.Members, electionsMax: 1);
        for (var crash = 0; crash < Crashes; crash++)
            CrashAhead(world, world.Random.OneOf(slow));
        foreach (var node in slow)
            node.Disk.LatencyMax = SimulatedDisk.DefaultLatency;
        world.RequireHealthy();
    }

    private static void CrashAhead(MistakeWorld world, SimulatedNode node)
    {
        // Enough to flush tables and to truncate the log.
        using (new SteadyWrites(world.Cluster.Scheduler, node) { BytesPerMillisecond = 100 })
        {
            world.RunUpTo(seconds: 4);
            world.Until(
                () => node.Loop?.Replica is { } replica && replica.Keyspace.Applied.Index > replica.Raft.Durable,
                $"node {node.Label} waits for its disk");
        }

        world.Crash(world.Random.Chance(0.3) ? world.Members : [node]);
        world.Start(world.Members);
        world.RequireHealthy();
    }

    // After a crash its directory would be taken for an older copy.
    private static bool ClaimsMoreThanItsLog(SimulatedNode node) => node.Loop is { Replica.Raft: var raft } loop
        && loop.Formation.Guard.Evidence.Any(each => each.Node == raft.Id && each.Committed > raft.Durable);
}
