using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>Removes a running member just after so many others have failed that the cluster needs it (pitfall M13).</summary>
internal static class UntimelyRemovalMistake
{
    public const string Title = "untimely-removal";

    public static void Make(MistakeWorld world)
    {
        world.Create();
        var failed = world.Shuffled(world.Members.Where(node => node != world.Cluster.Leader))[..^(world.Majority - 1)];
        if (world.Random.Chance(0.5))
            world.Crash(failed);
        foreach (var node in failed.Where(node => node.IsUp))
            world.Cluster.Network.Isolate(node.Host);
        world.RunUpTo(seconds: 1.2);
        world.Change(new RemoveMember(world.Random.OneOf([.. world.Members.Except(failed)]).Label));
        world.RequireWrite();

        world.Cluster.Network.HealAll();
        world.Start(failed);
        world.RequireHealthy();
    }
}
