using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Placement;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds a cluster that keeps losing its leader.</summary>
internal static class ElectionCheck
{
    /// <summary>Heartbeats and votes pass such a link, so the nodes seem connected until one has much to send.</summary>
    public const string MtuAdvice = "Check the MTU too: a link that silently drops large packets has this effect.";

    private const int ElectionsMax = 3;

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        var elections = cluster.Reports.Select(report => report.RecentElections).DefaultIfEmpty().Max();
        if (elections <= ElectionsMax)
            yield break;
        yield return new Finding(
            "frequent_elections", null, FindingLevel.Warning,
            $"The cluster has elected a leader {elections} times in the last {RecentElections.WindowMinutes} minutes.",
            "Each election delays requests. Unless you transferred leadership yourself, "
            + "check the nodes for crashes, CPU limits, stalling disks and packet loss. "
            + $"{MtuAdvice} "
            + $"If such pauses are normal here, raise {cluster.Names[OptionTable.ElectionTimeout]} on all nodes.")
        {
            Over = "Elections are no longer frequent.",
            Cause = FindingCause.Routine,
        };
    }
}
