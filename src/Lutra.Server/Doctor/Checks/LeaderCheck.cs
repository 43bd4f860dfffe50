using Lutra.Protocol.Operators;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds a cluster or a member without a leader.</summary>
internal static class LeaderCheck
{
    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        if (cluster.HasLeader)
        {
            return cluster.Reports.Where(report => report is { Leader: null, IsWaiting: false }).Select(report => new Finding(
                "no_leader", report.Name, FindingLevel.Problem,
                $"Node {report.Name} has no leader.", "Check the network between it and the others.")
            {
                Over = $"Node {report.Name} has a leader again.",
            });
        }

        if (cluster.Own is { IsWaiting: true, Repairing: false })
        {
            const string Text = "This node is in no cluster yet: it is waiting for its peers.";
            return [new Finding("not_formed", null, FindingLevel.Problem, Text, string.Join(' ', cluster.Own.Waiting))];
        }

        return cluster.Own.IsWaiting ? [] :
        [
            new Finding("no_leader", null, FindingLevel.Problem, "There is no leader, so writes are refused.", Advice(cluster))
            {
                Over = "There is a leader again.",
            },
        ];
    }

    private static string Advice(ClusterView cluster)
    {
        // An older copy refuses all peers, so it cannot tell whether a majority is up.
        if (cluster.Own.Waiting.Length > 0)
            return string.Join(' ', cluster.Own.Waiting);
        var majority = $"A majority ({cluster.Majority} of {cluster.Voters.Count})";
        string[] empty = [.. cluster.Voters.Where(HasNoData).Select(member => member.Name)];

        // Before the first election, the others may just not have opened the new cluster yet.
        if (cluster.Voters.Count - empty.Length < cluster.Majority && cluster.Own.Term > 0)
        {
            return $"{majority} must have its data, and these nodes have none: {string.Join(", ", empty)}. "
                + "Start them with their old directories. If those are lost, see 'lutra recover --help'.";
        }

        string[] silent = [.. cluster.Voters.Where(member => member.IsSilent).Select(member => member.Name)];
        return cluster.Voters.Count - silent.Length < cluster.Majority
            ? $"{majority} must be up and connected. These nodes are not: {string.Join(", ", silent)}. "
                + "Only if their disks are permanently lost, see 'lutra recover --help'."
            : "An election usually ends within seconds. If this persists, check the disks and the network between the nodes.";

        bool HasNoData(ReportedMember member) =>
            member.Report is { IsWaiting: true, Repairing: false } || RefusalCheck.LossOf(cluster, member) is not null;
    }
}
