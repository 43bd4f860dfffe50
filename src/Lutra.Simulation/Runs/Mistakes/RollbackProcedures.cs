using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// Ordinary procedures that put older copies of directories back. Some directory always has every acknowledged write, so all members must
/// come back with all of them, without any option.
/// </summary>
internal static class RollbackProcedures
{
    public const string Title = "rollback";

    private static readonly Action<MistakeWorld, SimulatedNode[]>[] procedures =
        [RestoreVolumeSnapshots, RestoreColdCopies, RevertInTurn, RestoreOneBesideLaggards];

    public static void Run(MistakeWorld world)
    {
        world.Create();
        world.Random.OneOf(procedures)(world, world.Shuffled(world.Members));
        world.RequireHealthy();
    }

    private static void RestoreVolumeSnapshots(MistakeWorld world, SimulatedNode[] members)
    {
        var copies = new List<SavedDisk>();
        foreach (var member in members[..^1])
        {
            copies.Add(member.Disk.Save());
            world.RunUpTo(seconds: 3);
        }

        Settle(world, OlderCopyMistake.EvidenceSeconds);
        RestoreAll(world, members, copies);
    }

    private static void RestoreColdCopies(MistakeWorld world, SimulatedNode[] members)
    {
        var copies = new List<SavedDisk>();
        foreach (var member in members[..^1])
        {
            world.Crash(member);
            copies.Add(member.Disk.Save());
            world.Start(member);
            world.RequireHealthy();
        }

        Settle(world, seconds: 1);
        RestoreAll(world, members, copies);
    }

    private static void RevertInTurn(MistakeWorld world, SimulatedNode[] members)
    {
        world.Crash(members);
        SavedDisk[] images = [.. members.Select(member => member.Disk.Save())];
        world.Start(members);
        world.RequireHealthy();
        Settle(world, seconds: 1);
        foreach (var (member, image) in members.Zip(images))
        {
            // Otherwise the last directory with the later writes would be gone.
            if (member == members[^1])
                world.RequireHealthy();
            world.RollBack(member, image);
            world.Start(member);
            world.RunUpTo(seconds: 2);
        }
    }

    // The copy and the laggards are a majority that lacks the last write, and the others may fail just after they have answered.
    private static void RestoreOneBesideLaggards(MistakeWorld world, SimulatedNode[] members)
    {
        var (victim, informed) = (members[0], members[world.Majority..]);
        var copy = victim.Disk.Save();
        world.Restart(victim);
        world.RequireHealthy();
        world.Run(seconds: 1);
        world.Crash(members[1..world.Majority]);
        world.RequireWrite();
        world.Crash(members);
        world.RollBack(victim, copy);
        world.Start(members);
        world.Until(() => victim.Loop!.Formation.Guard.IsWithdrawn, "the older copy is not detected");
        world.Until(() => !victim.Loop!.Formation.Guard.IsWithdrawn, "the older copy waits although all members run");
        world.Crash(informed);
        if (world.Random.Chance(0.3))
            world.Restart(victim);
        world.RunUpTo(seconds: 8);
        world.Start(informed);
    }

    private static void Settle(MistakeWorld world, double seconds)
    {
        world.Writes.IsPaused = true;
        world.Run(seconds);
    }

    // The copy of the last member is made now. It starts first, because the others may not know that they are older.
    private static void RestoreAll(MistakeWorld world, SimulatedNode[] members, List<SavedDisk> copies)
    {
        world.Crash(members);
        foreach (var (member, copy) in members.Zip(copies))
            world.RollBack(member, copy);
        world.Start(members[^1]);
        foreach (var member in world.Shuffled(members[..^1]))
        {
            world.Start(member);
            world.RunUpTo(seconds: 2);
        }

        world.Restart(world.Random.OneOf(members[..^1]));
    }
}
