using Lutra.Node.Api.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds a loop, disk, applier, lease expiries, followers or snapshot transfers that are slow or make no progress.</summary>
internal static class ProgressCheck
{
    public static readonly TimeSpan LagMax = TimeSpan.FromSeconds(10);

    private const int AttemptsMax = 2;
    private const long LagEntriesMax = 10_000;

    private static readonly TimeSpan Stalled = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(2);

    public static IEnumerable<Finding> Of(ClusterView cluster) =>
        cluster.Reports.SelectMany(report => OfNode(report).Concat(report.Peers.Select(OfPeer).OfType<Finding>()));

    private static IEnumerable<Finding> OfNode(MemberReport node)
    {
        if (node.Hangs)
        {
            yield return new Finding(
                "stalled", node.Name, FindingLevel.Problem,
                $"Node {node.Name} is stalled.", "Its disk may be hanging. Check its log, then restart it.")
            {
                Over = $"Node {node.Name} is no longer stalled.",
            };
        }

        if (node.DiskStalled is { } wait)
        {
            yield return new Finding(
                "disk_stalled", node.Name, FindingLevel.Problem,
                $"The disk of node {node.Name} has not completed a write for {Figures.Duration(wait)}.",
                "Check the disk, or the storage that the nodes share. The node resumes with it, or exits if the others go on without it.");
        }

        if (node.ApplyStalled >= Stalled)
        {
            yield return new Finding(
                "apply_stalled", node.Name, FindingLevel.Problem,
                $"Node {node.Name} has not applied committed entries for {Figures.Duration(node.ApplyStalled)}.",
                "Requests to it time out. Check whether the disk of its data directory is hanging or full.")
            {
                Over = $"Node {node.Name} is applying entries again.",
            };
        }
        else if (node.ApplyDelay >= Slow)
        {
            yield return new Finding(
                "slow_apply", node.Name, FindingLevel.Note,
                $"Writes waited at least {Figures.Duration(node.ApplyDelay)} to be applied on node {node.Name} in the last minute.",
                "Look for slow requests in the log. "
                + "A deletion, compare or lease of very many keys delays all writes, and so does a slow disk.");
        }

        if (node.PacedExpiries > 0)
        {
            yield return new Finding(
                "expiries_pending", node.Name, FindingLevel.Note,
                $"Node {node.Name} has yet to revoke {Figures.Count(node.PacedExpiries, "expired lease")} with many keys.",
                "Large leases are revoked in turn, so that other writes continue. Their keys remain until then.");
        }
    }

    private static Finding? OfPeer(ReportedPeer peer)
    {
        if (peer.TransferTotal > 0)
            return OfTransfer(peer);

        // In a busy cluster, that many entries are the work of a moment.
        var isBehind = peer.Behind > LagMax || (peer.Lag > LagEntriesMax && !(peer.Behind < Slow));
        if (!isBehind || !peer.Connected)
            return null;
        var time = peer.Behind > LagMax ? $" and at least {Figures.Duration(peer.Behind.Value)}" : "";
        return new Finding(
            "follower_behind", peer.Name, FindingLevel.Warning, $"Node {peer.Name} is {peer.Lag} entries{time} behind.",
            "It usually catches up by itself. If the lag grows, its disk or network is too slow, or its connection keeps breaking. "
            + ElectionCheck.MtuAdvice)
        {
            Over = $"Node {peer.Name} has caught up.",
        };
    }

    private static Finding OfTransfer(ReportedPeer peer)
    {
        var share = $"{Figures.Size(peer.TransferReceived ?? 0)} of {Figures.Size(peer.TransferTotal ?? 0)}";
        var text = peer.TransferAttempts > AttemptsMax
            ? $"Node {peer.Name} has started {peer.TransferAttempts} snapshot transfers without catching up."
            : peer.TransferStalled >= Stalled
            ? $"The snapshot for node {peer.Name} has been stuck at {share} for {Figures.Duration(peer.TransferStalled.Value)}."
            : null;
        if (text is null)
        {
            return new Finding(
                "receiving_snapshot", peer.Name, FindingLevel.Note, $"Node {peer.Name} is receiving a snapshot: {share}.",
                "It serves requests again once it has caught up.");
        }

        return new Finding(
            "transfer_stuck", peer.Name, FindingLevel.Problem,
            text, $"Check its disk and its link to the leader. Both must keep up with the write rate. {ElectionCheck.MtuAdvice}")
        {
            Over = $"The snapshot for node {peer.Name} is no longer stuck.",
        };
    }
}
