using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>Starts a clone of a member at another address. Whoever restarts, the clone stays out and the member keeps its place.</summary>
internal static class CloneMistake
{
    public const string Title = "clone";

    public static void Make(MistakeWorld world)
    {
        world.Create();
        var members = world.Shuffled(world.Members);
        var original = members[0];

        // An idle cluster cannot tell a clone by its log.
        world.Writes.IsPaused = world.Random.Chance(0.7);
        world.Run(seconds: 2);
        var startTogether = world.Random.Chance(0.25);
        if (startTogether)
            world.Crash(members);
        var clone = world.AddCopy(original.Options with { Address = "clone:2379" }, original.Disk.Save());
        for (var restarts = startTogether ? 0 : world.Random.Next(3); restarts > 0; restarts--)
        {
            world.Restart(original);
            world.Run(seconds: 7);
        }

        // One other member stays connected with the original. Without any, the clone would be a member that has moved.
        if (!startTogether && world.Random.Chance(0.5))
            world.Crash(members[1]);
        world.Start(world.Shuffled([.. members, clone]));
        world.Until(() => !clone.IsUp, "the clone does not stop");
        for (var restarts = world.Random.Next(6); restarts > 0; restarts--)
        {
            world.Crash(world.Random.OneOf(members));
            world.Restart(clone);
            world.RunUpTo(seconds: 4);
            world.Start(members);
        }

        world.RequireHealthy();
    }
}
