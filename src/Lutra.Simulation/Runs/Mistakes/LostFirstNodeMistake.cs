using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>Starts the first node of a grown cluster with an empty directory. Its list names only itself (pitfall N02).</summary>
internal static class LostFirstNodeMistake
{
    public const string Title = "lost-first-node";

    public static void Make(MistakeWorld world)
    {
        world.Grow();
        var first = world.Members[0];
        first.Kill();
        first.Wipe();
        world.Note(first, "loses its directory");
        world.RunUpTo(seconds: 8);
        if (world.Random.Chance(0.25))
            StartUnreachable(world, first);
        world.Start(first);
        for (var restarts = world.IsAutomatic ? 0 : world.Random.Next(3); restarts > 0; restarts--)
        {
            world.RunUpTo(seconds: 4);
            first.Kill();
            world.RunUpTo(seconds: 1);
            world.Start(first);
        }

        if (!world.IsAutomatic)
        {
            world.RequireReport(first, RefusalKind.CalledByCluster);
            world.RequireReport(world.Members[1], RefusalKind.EmptyNode);
            world.Cluster.Network.Isolate(first.Host);
            world.RunUpTo(seconds: 8);
            world.Cluster.Network.HealAll();
        }

        world.Replace(first);
        world.RequireHealthy();
    }

    // A node that no member reaches cannot tell this from a first installation. Both clusters must report each other when they meet.
    private static void StartUnreachable(MistakeWorld world, SimulatedNode first)
    {
        var second = world.AddMachine(first.Options);
        world.Cluster.Network.Isolate(second.Host);
        world.Start(second);
        world.Until(() => second.Loop?.Replica?.Raft.Leader is not null, "a node that nobody calls creates no cluster");
        world.Cluster.Network.HealAll();
        world.RequireReport(second, RefusalKind.ForeignCluster);
        world.RequireReport(world.Members[1], RefusalKind.ForeignCluster);
        second.Kill();
    }
}
