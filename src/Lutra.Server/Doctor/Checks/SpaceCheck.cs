using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;
using Lutra.Storage.Files;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds disks and a quota that are full, or soon will be.</summary>
internal static class SpaceCheck
{
    private const long DiskFreeMin = 1L << 30;
    private const long KeptRevisionsMax = 1000;

    private static readonly TimeSpan FullSoon = TimeSpan.FromDays(1);
    private static readonly TimeSpan CutReportedFor = TimeSpan.FromDays(1);

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports)
        {
            if (OfDisk(cluster, node) is { } disk)
                yield return disk with { Over = $"The disk of node {node.Name} has free space again." };
        }

        // The quota of the leader decides. Followers may still have on disk what was compacted.
        if (cluster.Leader is { Quota: > 0 } leader && (IsQuotaReached(leader) || leader.StoreBytes > leader.Quota / 10 * 8))
            yield return OfQuota(cluster, leader);
        if (cluster.Leader is { HistoryCutEarly: { } cut } newest && newest.Now - cut < CutReportedFor)
            yield return OfEarlyCut(cluster, newest, newest.Now - cut);
    }

    private static Finding OfEarlyCut(ClusterView cluster, MemberReport leader, TimeSpan ago) => new(
        "history_cut", null, FindingLevel.Warning,
        $"History was cut early {Figures.Duration(ago > TimeSpan.Zero ? ago : TimeSpan.Zero)} ago, "
        + $"because a disk or the quota was nearly full. It now begins at revision {leader.CompactRevision}.",
        $"Earlier changes can be reverted only from a backup. Enlarge the smallest disk or {cluster.Names[OptionTable.Quota]}, "
        + "or find what writes so much with 'lutra du'.")
    {
        Cause = FindingCause.Choice,
        Over = "History has not been cut early for a day.",
    };

    private static Finding? OfDisk(ClusterView cluster, MemberReport node)
    {
        const string Cure = "Delete other files, or move the data to a larger disk.";
        var (disk, leader) = ($"The disk of node {node.Name}", cluster.Leader);
        if (IsDiskFull(node))
        {
            var withSpace = cluster.Voters.Count(voter => !voter.IsSilent && !(voter.Report is { } report && IsDiskFull(report)));
            var effect = withSpace < cluster.Majority
                ? "Writes that need space are refused."
                : "Writes continue on the other nodes, but this one falls behind and cannot stand in for them.";
            var advice = $"{effect} {Cure} {DiskFullException.OtherCauses}";

            var full = new Finding("disk_space", node.Name, FindingLevel.Problem, $"{disk} is full.", advice);
            return withSpace >= cluster.Majority && leader?.Revision > node.Revision ? WithReplacement(full, leader, node) : full;
        }

        if (node is not { DiskFree: { } free, DiskTotal: > 0 and var total })
            return null;

        // A snapshot that does not fit is deleted and sent again, so this disk is hardly ever seen full.
        if (leader?.Peers.FirstOrDefault(peer => peer.Name == node.Name) is { } peer && peer.Behind > ProgressCheck.LagMax
            && leader.StoreBytes is { } storeBytes && storeBytes - (peer.TransferReceived ?? 0) > free)
        {
            var text = $"{disk} has no room for a snapshot of the store, which has {Figures.Size(storeBytes)}, and the node is behind.";
            return WithReplacement(Warning(text, Cure), leader, node);
        }

        // A small disk never has as much free as a large one should keep.
        if (free < Math.Max(total / 20, Math.Min(total / 4, DiskFreeMin)))
            return Warning($"{disk} is nearly full: {Figures.Size(free)} of {Figures.Size(total)} are free.", Cure);

        if (TimeUntilFull(node) is not { } left || left >= FullSoon)
            return null;
        return Warning(
            $"{disk} will be full in about {Figures.Count((long)Math.Max(1, Math.Round(left.TotalHours)), "hour")}.",
            $"{Figures.Size(free)} are free; the estimate is based on growth in the last few minutes.");

        Finding Warning(string what, string cure) => new("disk_space", node.Name, FindingLevel.Warning, what, cure);
    }

    // A compaction reaches a member through its log, for which it has no room. Its replacement gets the leader's history.
    private static Finding WithReplacement(Finding finding, MemberReport leader, MemberReport node)
    {
        var compaction = leader.HistoryBytes > node.DiskTotal / 4
            ? $"discard the cluster's {Figures.Size(leader.HistoryBytes.Value)} of history with 'lutra compact --keep 0'. Then "
            : "";
        return finding with
        {
            Advice = $"{finding.Advice} If the disk holds only this node's data, and the node does not catch up, {compaction}stop it, "
                + "and delete its data directory. Start it again after this command:",
            Command = $"lutra member replace {node.Name}",
        };
    }

    private static Finding OfQuota(ClusterView cluster, MemberReport leader)
    {
        var text = $"The store on node {leader.Name} uses {Figures.Size(leader.StoreBytes ?? 0)}, "
            + $"and its quota is {Figures.Size(leader.Quota)}.";
        var cure = "If a mistake has filled the store, finish its undo or revert first. "
            + $"Raise {cluster.Names[OptionTable.Quota]}, or delete the keys that you do not need and discard the history:";

        // Only a compaction up to the last revision frees the keys that were just deleted.
        var finding = IsQuotaReached(leader)
            ? new Finding(
                "quota", leader.Name, FindingLevel.Problem, text, $"Writes that need space are refused. {cure}", "lutra compact --keep 0")
            : new Finding("quota", leader.Name, FindingLevel.Warning, text, cure, CompactMostOf(leader));
        return finding with { Over = $"The store on node {leader.Name} is well below its quota again." };
    }

    // A few revisions with large values can fill a store, so at most a tenth of them is kept.
    private static string CompactMostOf(MemberReport node) =>
        $"lutra compact --keep {Math.Clamp((node.Revision - node.CompactRevision) / 10, 0, KeptRevisionsMax)}";

    private static bool IsDiskFull(MemberReport node) => node.DiskFull == true;

    private static bool IsQuotaReached(MemberReport node) => node.QuotaReached || (node.Quota > 0 && node.StoreBytes >= node.Quota);

    // Merges use space and free it again, so a short time says nothing.
    private static TimeSpan? TimeUntilFull(MemberReport node)
    {
        double[] free = [.. node.Samples.DiskFree.OfType<double>()];
        var used = free.Length < NodeHistory.SamplesMax ? 0 : free[0] - free[^1];
        return used > 0 ? NodeHistory.Interval * NodeHistory.SamplesMax * Math.Clamp(free[^1] / used, 0, 1_000_000) : null;
    }
}
