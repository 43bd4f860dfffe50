using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds snapshot downloads that have stalled, and a cluster without any recent backup.</summary>
internal static class SnapshotCheck
{
    private static readonly TimeSpan Interval = TimeSpan.FromDays(7);

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        foreach (var node in cluster.Reports.Where(node => node.StalledSnapshots.Length > 0))
            yield return Stalled(node);
        if (OfMissingBackup(cluster) is { } missing)
            yield return missing;
    }

    private static Finding Stalled(MemberReport node)
    {
        var stalled = node.StalledSnapshots;
        var receivers = string.Join(", ", stalled.Select(download => download.Client).OfType<string>().Distinct());
        return new Finding(
            "download_stalled", node.Name, FindingLevel.Warning,
            $"Node {node.Name} has {Figures.Count(stalled.Length, "stalled backup download")}, "
            + $"the longest for {Figures.Duration(stalled.Max(download => download.Stalled))}.",
            "A snapshot keeps deleted data on the disk until it ends. "
            + $"Stop or resume the programs that download them{(receivers.Length > 0 ? $", at {receivers}" : "")}.")
        {
            Over = $"Node {node.Name} has no stalled backup downloads any more.",
            Cause = FindingCause.Others,
        };
    }

    private static Finding? OfMissingBackup(ClusterView cluster)
    {
        // Each node knows only of the snapshots that it sent itself.
        var reports = cluster.Reports;
        if (reports.Count == 0 || reports.Count < cluster.Members.Count || reports.Any(node => node.BackupId is not null))
            return null;
        var last = reports.Max(node => node.LastSnapshot);
        if (cluster.Own.Now - last <= Interval)
            return null;

        var advice = $"Set {cluster.Names[OptionTable.BackupTo]} on all nodes for a continuous backup, "
            + "or save a snapshot and keep it on another machine:";
        var command = $"lutra snapshot save lutra-{cluster.Own.Revision}.snapshot";

        // A new cluster is given time for its first snapshot before that raises an alert.
        var isNew = last is null && reports.Any(node => node.UpSeconds <= Interval.TotalSeconds);
        return isNew
            ? new Finding("no_backup", null, FindingLevel.Note, "The cluster has no backup.", advice, command)
            : new Finding("no_backup", null, FindingLevel.Warning, "No backup has been taken in the last week.", advice, command)
            {
                Over = "A backup was taken.",
                Cause = FindingCause.Choice,
            };
    }
}
