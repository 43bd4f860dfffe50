using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// Starts an empty node elsewhere with the very options of a member, as a restore of manifests into another namespace does. It must not get
/// the place while the member is down, nor after the member has lost its disk.
/// </summary>
internal static class CopiedOptionsMistake
{
    public const string Title = "copied-options";

    public static void Make(MistakeWorld world)
    {
        world.Create();
        var member = world.Random.OneOf(world.Members);
        var identity = member.Loop!.Formation.Identity.Node;
        var copy = world.AddMachine(member.Options with { Join = true });
        copy.ListenAddress = "elsewhere:2379";
        world.Forbid(() => copy.Loop?.Replica is not null, "I19 a copy stays out", $"an empty copy of node {member.Label} has joined");
        world.Start(copy);
        world.Crash(member);
        world.Run(seconds: 4);
        if (world.IsAutomatic && world.Random.Chance(0.5))
            member.Wipe();
        else
        {
            world.Forbid(
                () => member.Loop is { } loop && loop.Formation.Identity.Node != identity, "I19 a copy stays out",
                $"node {member.Label} has lost its place");
        }

        world.Start(member);
        world.RequireHealthy();
    }
}
