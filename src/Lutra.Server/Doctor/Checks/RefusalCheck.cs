using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds emptied, copied and foreign nodes, from the handshakes that the members have refused.</summary>
internal static class RefusalCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        var losses = cluster.Members.Select(member => (Member: member, Evidence: LossOf(cluster, member))).ToArray();
        foreach (var (member, evidence) in losses)
        {
            if (evidence is not null)
                yield return OfLoss(cluster, member, evidence) with { Over = $"Node {member.Name} is reachable again." };
        }

        var others = RefusalsIn(cluster).Where(refusal => !losses.Any(loss => loss.Evidence?.Address == refusal.Address));
        foreach (var finding in others.DistinctBy(refusal => (refusal.Kind, refusal.Name, refusal.Address)).Select(OfStranger))
        {
            if (finding is not null)
                yield return finding;
        }
    }

    /// <summary>The evidence that a member's data is missing; null if there is none, or any member is connected with it.</summary>
    public static ReportedRefusal? LossOf(ClusterView cluster, ReportedMember member)
    {
        if (!member.IsSilent || cluster.Reports.Any(report => report.PeerOf(member.Member) is { Connected: true }))
            return null;
        return RefusalsIn(cluster).Where(refusal => refusal.Reason switch
        {
            RefusalKind.EmptyNode or RefusalKind.RestoredNode or RefusalKind.ForeignCluster => refusal.Address == member.Member.PeerAddress,
            RefusalKind.OlderCopy => refusal.Name == member.Name,
            _ => false,
        }).MinBy(refusal => refusal.Age);
    }

    private static IEnumerable<ReportedRefusal> RefusalsIn(ClusterView cluster) =>
        cluster.Reports.DefaultIfEmpty(cluster.Own).SelectMany(report => report.Refusals);

    private static Finding OfLoss(ClusterView cluster, ReportedMember member, ReportedRefusal evidence)
    {
        var (text, before) = evidence.Reason switch
        {
            RefusalKind.EmptyNode => ($"Node {member.Name} has lost its data: an empty node runs at {evidence.Address}.", ""),
            RefusalKind.RestoredNode => (
                $"Node {member.Name} was restored from a snapshot, which creates a new cluster and cannot repair one member.",
                "empty the restored directory, "),
            RefusalKind.OlderCopy => (
                $"Node {member.Name} was started on an older copy of its directory.", "empty that copy, "),
            _ => (
                $"The node at {evidence.Address}, the address of node {member.Name}, belongs to another cluster.",
                "stop that node, save what clients have written to it, empty its directory, "),
        };
        var restart = $"If the current directory of node {member.Name} exists, start the node with it.";
        if (evidence.Reason == RefusalKind.OlderCopy)
            restart = $"An older copy catches up once all members are running; its log says what it waits for. {restart}";

        // Members cannot be changed without a leader.
        return cluster.HasLeader
            ? new Finding(
                "unreachable", member.Name, FindingLevel.Problem,
                text, $"{restart} Otherwise {before}run this command, and then start the node unless it is running:",
                $"lutra member replace {member.Name}")
            : new Finding("unreachable", member.Name, FindingLevel.Problem, text, restart);
    }

    private static Finding? OfStranger(ReportedRefusal refusal) => refusal.Reason switch
    {
        RefusalKind.Clone => new Finding(
            "clone", refusal.Name, FindingLevel.Warning,
            $"A second process ran as node {refusal.Name} at {refusal.Address}, on a copy of its directory.",
            "It was refused, and the member is intact. Stop the clone and delete its directory. This finding clears after a minute.")
        {
            Over = $"No second process runs as node {refusal.Name} any more.",
            Cause = FindingCause.Others,
        },
        RefusalKind.OwnCopy => new Finding(
            "clone", refusal.Address, FindingLevel.Problem,
            $"The node at {refusal.Address} runs on a copy of the directory of node {refusal.Name}, as on a cloned machine.",
            "The two do not replicate to each other, so each may have writes that the other lacks. Keep clients away from one of them, "
            + "and see docs/operating/troubleshooting.md#separate-clusters.")
        {
            Over = $"No copy of node {refusal.Name} runs at {refusal.Address} any more.",
        },
        RefusalKind.ForeignCluster => new Finding(
            "foreign_cluster", refusal.Address, FindingLevel.Problem,
            $"Node {refusal.Name} at {refusal.Address} belongs to another cluster, but one of the two calls the other.",
            $"{refusal.Message} If they are meant to be one cluster, keep clients away from the newer one, and see "
            + "docs/operating/troubleshooting.md#separate-clusters. Otherwise correct the member or peer list that has the reused address.")
        {
            Over = $"The node of another cluster at {refusal.Address} is gone.",
        },
        RefusalKind.Other => new Finding(
            "handshake_refused", refusal.Address, FindingLevel.Warning,
            $"The handshake with node {refusal.Name} at {refusal.Address} is refused.", refusal.Message)
        {
            Cause = FindingCause.Others,
        },

        // The rest is about a member that is back, or is in the status of a waiting node.
        _ => null,
    };
}
