using Lutra.Simulation.Runs.Slowness;
using Lutra.Simulation.Runs.Takeovers;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// The list of all mistakes of an operator. They are chosen like faults, but each is a script with a cluster of its own, because whether a
/// mistake can be detected depends on what else fails at the time. Takeovers and lasting slowness are such scripts too.
/// </summary>
internal static class MistakeCatalogue
{
    private static readonly (string Name, Action<MistakeWorld> Make)[] all =
    [
        (OlderCopyMistake.Title, OlderCopyMistake.Make),
        (RollbackProcedures.Title, RollbackProcedures.Run),
        (CopiedOptionsMistake.Title, CopiedOptionsMistake.Make),
        (CloneMistake.Title, CloneMistake.Make),
        (LostFirstNodeMistake.Title, LostFirstNodeMistake.Make),
        (SecondClusterMistakes.ReusedAddressTitle, SecondClusterMistakes.ReuseAddress),
        (SecondClusterMistakes.StalePeersTitle, SecondClusterMistakes.ListStalePeer),
        (UntimelyRemovalMistake.Title, UntimelyRemovalMistake.Make),
        (SlowMemberScript.Title, SlowMemberScript.Run),
        (TakeoverScript.Title, TakeoverScript.Run),
        (SlowDiskScript.Title, SlowDiskScript.Run),
        (UnequalDisksScript.Title, UnequalDisksScript.Run),
    ];

    public static IReadOnlyList<string> Names { get; } = [.. all.Select(each => each.Name)];

    /// <summary>Makes a mistake and cures it. Returns the violation, or null.</summary>
    public static string? Run(string name, MistakeWorld world)
    {
        try
        {
            all.Single(each => each.Name == name).Make(world);
            return null;
        }
        catch (ViolationException violation)
        {
            return $"{violation.Message} (mistake {name}, at {world.Cluster.Scheduler.Now})";
        }
        catch (Exception bug)
        {
            return $"the mistake {name} itself failed: {bug}";
        }
    }
}
