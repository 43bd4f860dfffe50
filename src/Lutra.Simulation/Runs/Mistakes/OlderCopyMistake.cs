using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// Puts older copies of one or several directories back at the worst moment: with the members that missed the last writes they are a
/// majority. Copies and witnesses restart, and the copies must stay out while a member is down (pitfall D11).
/// </summary>
internal static class OlderCopyMistake
{
    public const string Title = "older-copy";

    // The manual promises detection by every member for copies that are this much out of date, even if that member loses power.
    public const double EvidenceSeconds = 12;

    public static void Make(MistakeWorld world)
    {
        world.Create();
        var members = world.Shuffled(world.Members);
        var victims = members[..world.Random.Next(1, world.Majority)];
        var laggards = members[victims.Length..world.Majority];
        var disks = world.Random.Chance(0.5) ? CopyStopped(world, victims) : CopyRunning(world, victims);
        world.Run(EvidenceSeconds);

        world.Crash(laggards);
        world.RequireWrite();
        world.Crash(members);
        SimulatedNode[] copies = [.. victims.Zip(disks, (victim, disk) => world.AddCopy(victim.Options, disk))];
        if (world.Random.Chance(0.3))
            RestartUnseen(world, copies[0]);
        world.Start([.. laggards, .. copies]);
        for (var restarts = world.Random.Next(6); restarts > 0; restarts--)
        {
            world.RunUpTo(seconds: 4);
            world.Restart(world.Random.OneOf<SimulatedNode>([.. laggards, .. copies]));
        }

        world.Until(() => copies.All(copy => copy.Loop?.Formation.Guard.IsWithdrawn == true), "an older copy does not wait");
        world.Crash(copies);
        Cure(world, victims);
    }

    // Nothing is written until the laggards have stopped, so they can tell the copy only by its starts.
    private static SavedDisk[] CopyStopped(MistakeWorld world, SimulatedNode[] victims)
    {
        world.Writes.IsPaused = true;
        world.Run(seconds: 1);
        world.Crash(victims);
        SavedDisk[] disks = [.. victims.Select(victim => victim.Disk.Save())];
        world.Note(null, "the stopped directories are copied");
        world.Start(victims);
        world.Until(() => victims.All(victim => victim.Loop?.Replica?.Raft.Leader is not null), "there is no leader after the restart");
        return disks;
    }

    private static SavedDisk[] CopyRunning(MistakeWorld world, SimulatedNode[] victims)
    {
        SavedDisk[] disks = [.. victims.Select(victim => victim.Disk.Save())];
        world.Note(null, "the running directories are copied");
        world.RequireHealthy();
        return disks;
    }

    private static void RestartUnseen(MistakeWorld world, SimulatedNode copy)
    {
        world.Cluster.Network.Isolate(copy.Host);
        for (var restarts = (int)world.Random.LogUniform(1, 100); restarts > 0; restarts--)
        {
            world.Start(copy);
            world.RunUpTo(seconds: 0.2);
            world.Crash(copy);
        }

        world.Cluster.Network.HealAll();
    }

    private static void Cure(MistakeWorld world, SimulatedNode[] victims)
    {
        var replaced = world.Random.Chance(0.5) ? victims[..1] : [];
        world.Start(world.Members.Except(replaced));
        foreach (var victim in replaced)
        {
            victim.Wipe();
            world.Replace(victim);
        }

        world.RequireHealthy();
    }
}
