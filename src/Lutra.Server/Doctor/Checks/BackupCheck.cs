using Lutra.Abstractions.Text;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Text;
using static Lutra.Server.Doctor.ClusterView;

namespace Lutra.Server.Doctor.Checks;

/// <summary>Finds a continuous backup that is behind, damaged or configured unevenly.</summary>
internal static class BackupCheck
{
    private const string Acknowledge = "lutra backup acknowledge";

    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(30);

    // A node that does not write the backup looks at the destination at least every 25 seconds.
    private static readonly TimeSpan FollowerAgeMax = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan VerifyDurationMax = TimeSpan.FromHours(1);

    public static IEnumerable<Finding> Of(ClusterView cluster)
    {
        if (Best(cluster) is not { } best)
            return [];
        MemberReport[] backups = [.. cluster.Reports.Where(HasBackup)];
        Finding?[] found =
        [
            OfAge(cluster, best), OfFailures(best, backups), OfNewGaps(best), OfGaps(best),
            OfOtherTimelines(best), OfVerification(cluster, best), OfInterruption(best),
            .. OfSettings(cluster, backups), OfFollowers(best, backups),
        ];
        return found.OfType<Finding>();
    }

    /// <summary>The state of the continuous backup in a few sentences; null without one.</summary>
    public static string? Summary(ClusterView cluster)
    {
        if (Best(cluster) is not { } best)
            return null;
        var oldest = best.BackupOldest is { } time ? $", and the oldest is from {Figures.Time(time)}" : "";
        string?[] sentences =
        [
            $"Continuous{(best.BackupKey is null ? "" : " and encrypted")}{(best.BackupTo is { } to ? $", to {to}" : "")}.",
            best.BackupRestorable == true ? $"The newest restorable point is {AgeOf(best)} old{oldest}." : "Nothing can be restored yet.",
            best.BackupTimeline is { } timeline
                ? $"The live timeline is {timeline}{(best.BackupWriter == true ? $", written by node {best.Name}" : "")}."
                : null,
            best.BackupGaps > 0 ? $"It has {Figures.Count(best.BackupGaps.Value, "gap")}." : null,
            best.BackupWritingBase == true ? "A base copy is being written." : null,
            best.BackupFailure is null ? null : "The last attempt to use the destination failed.",
            SinceVerified(best) is { } since ? $"Verified {Figures.Duration(since)} ago." : null,
            best.BackupVerifyFailure is null ? null : "The last verification failed.",
            best.BackupVerifyInterruption is null ? null : "The last attempt to verify it was interrupted.",
        ];
        return string.Join(' ', sentences.OfType<string>());
    }

    private static Finding? OfAge(ClusterView cluster, MemberReport best)
    {
        // A node without a leader is reported as such, and may not know what the cluster has written.
        if (!(best.BackupAge > AgeMax) || best.Leader is null)
            return null;
        var (isWriter, isRestorable) = (best.BackupWriter == true || best.Name == cluster.Own.Leader, best.BackupRestorable == true);
        var seen = isWriter ? "" : $", as node {best.Name} sees it";
        var isBeginning = !isRestorable && best is { BackupWritingBase: true, BackupFailure: null };
        var hasOpenGap = best is { BackupGapFrom: not null, BackupGapTo: null };
        var backupTo = cluster.Names[OptionTable.BackupTo];
        var advice = best.BackupFailure is not null ? "Writes continue, and are backed up when the destination works again."
            : best.Following?.Lag > best.BackupAge / 2 ? "This standby is behind its source, and so is its backup."
            : !isWriter ? $"Check that the leader has the same {backupTo} and can write there, and that a directory is shared."
            : hasOpenGap || !isRestorable ? "It needs a complete base copy, which is written automatically."
            : "The destination or the network is too slow for the write rate, or is not responding.";
        return new Finding(
            "backup_behind", null, isBeginning ? FindingLevel.Warning : FindingLevel.Problem,
            isRestorable
                ? $"The newest restorable point of the backup is {AgeOf(best)} old{seen}."
                : $"The backup has no restorable point{seen}.",
            advice)
        {
            Over = "The backup is up to date.",
            Cause = isBeginning ? FindingCause.Routine : FindingCause.Fault,
        };
    }

    private static Finding? OfFailures(MemberReport best, MemberReport[] backups) =>
        backups.Where(node => node.BackupFailure is not null).ToArray() is [var first, ..] failing
            ? new Finding(
                "backup_failing", null, FindingLevel.Warning,
                $"The backup is failing on {Nodes(failing)}.", best.BackupFailure ?? first.BackupFailure!)
            : null;

    private static Finding? OfNewGaps(MemberReport best)
    {
        if (best is not { BackupNewGaps: > 0 and var count, BackupLongestNewGaps: { } gaps })
            return null;

        var periods = count == 1 ? "the period" : count == gaps.Length ? $"{count} periods:" : $"{count} periods. The longest are";
        var list = string.Join("; ", gaps.Select(gap => $"from {Figures.Time(gap.From)} to {Figures.Time(gap.To)}"));
        return new Finding(
            "backup_new_gap", null, FindingLevel.Problem, $"The backup cannot restore {periods} {list}.",
            "Its objects are lost or corrupt, or were never uploaded. 'lutra backup list' shows what can be restored. "
            + "Find the cause, and then acknowledge the gap, so that the next one is reported.",
            Acknowledge)
        {
            Over = "The backup has no unacknowledged gap.",
        };
    }

    private static Finding? OfOtherTimelines(MemberReport best) => best.BackupOtherTimelines is { } others
        ? new Finding(
            "backup_other_timeline", null, FindingLevel.Warning, $"The backup destination has another history of this cluster: {others}.",
            "A clone of a node writes there too, or data directories were moved or replaced by older copies. Stop any clone. "
            + $"This cluster's timeline is {best.BackupTimeline}, and it never deletes the others.",
            Acknowledge)
        : null;

    private static Finding? OfInterruption(MemberReport best) => best.BackupVerifyInterruption is { } reason
        ? new Finding(
            "backup_verification_interrupted", null, FindingLevel.Warning,
            "The backup could not be verified.", $"{reason} That is no sign of damage, and is retried.")
        : null;

    private static Finding? OfGaps(MemberReport best)
    {
        if (best.BackupGapFrom is not { } from || from == best.BackupNewGapFrom)
            return null;
        var gaps = best.BackupGaps > 1 ? $"{Figures.Count(best.BackupGaps.Value)} gaps, the newest" : "a gap";
        return best.BackupGapTo is { } to
            ? new Finding(
                "backup_gap", null, FindingLevel.Note, $"The backup has {gaps} from {Figures.Time(from)} to {Figures.Time(to)}.",
                "Points before and after it can be restored; 'lutra backup list' shows them.", Command("list", best))
            : new Finding(
                "backup_gap", null, FindingLevel.Warning, $"The backup has {gaps} since {Figures.Time(from)}.",
                "It ends when a new base copy is complete.");
    }

    private static Finding? OfVerification(ClusterView cluster, MemberReport best)
    {
        if (best.BackupVerifyFailure is { } failure)
        {
            return new Finding(
                "backup_damaged", null, FindingLevel.Problem, "The last verification of the backup failed.",
                $"{failure} 'lutra backup verify' shows all damage. After '{Acknowledge}', only new damage is reported.",
                Command("verify", best));
        }

        var since = SinceVerified(best);
        if (best is not { BackupOldest: not null, BackupVerifyInterval: { Ticks: > 0 } interval }
            || best.UpSeconds <= VerifyDurationMax.TotalSeconds || since <= (2 * interval) + VerifyDurationMax)
            return null;
        return new Finding(
            "backup_unverified", null, FindingLevel.Warning,
            since is null ? "The backup has not been verified yet." : $"The backup was last verified {Figures.Duration(since.Value)} ago.",
            "A verification may still be running. It starts again when its writer changes, so a large store may need a longer "
            + $"{cluster.Names[OptionTable.BackupVerifyInterval]}, or 'lutra backup verify'.",
            Command("verify", best));
    }

    private static IEnumerable<Finding> OfSettings(ClusterView cluster, MemberReport[] backups)
    {
        var backupTo = cluster.Names[OptionTable.BackupTo];
        if (cluster.Reports.Where(node => !HasBackup(node)).ToArray() is { Length: > 0 } without)
        {
            yield return new Finding(
                "backup_not_configured", null, FindingLevel.Warning, $"Continuous backup is not configured on {Nodes(without)}.",
                $"The backup depends on the other nodes. Set the same {backupTo} on all nodes.");
        }

        MemberReport[] differing = [.. backups.Where(node => node.BackupSettingsDiffer == true)];
        var effect = differing.Length > 0
            ? $"The settings of the majority hold, and not those of {Nodes(differing)}."
            : "No settings are known to have a majority.";

        if (Differences(backups, node => node.BackupId, node => node.BackupTo ?? "one") is { } destinations)
        {
            yield return new Finding(
                "setting_differs", OptionTable.BackupTo.Flag, FindingLevel.Warning,
                $"The nodes have different backup destinations: {destinations}.",
                $"{effect} This is expected while you change the destination. Set the same {backupTo} on all nodes.");
        }

        if (Differences(backups, node => node.BackupKey, node => node.BackupKey ?? "none") is { } keys)
        {
            yield return new Finding(
                "setting_differs", OptionTable.BackupKeyFile.Flag, FindingLevel.Warning, $"The nodes have different backup keys: {keys}.",
                $"{effect} This is expected while you change the key. "
                + $"Give all nodes the same {cluster.Names[OptionTable.BackupKeyFile]}.");
        }

        var withRetention = backups.Where(node => node.BackupRetention is not null);
        if (Differences(withRetention, node => node.BackupRetention, node => Figures.Duration(node.BackupRetention!.Value)) is { } periods)
        {
            yield return new Finding(
                "setting_differs", OptionTable.BackupRetention.Flag, FindingLevel.Warning,
                $"The nodes have different backup retentions: {periods}.",
                $"Only a retention that a majority has deletes anything. Set the same {cluster.Names[OptionTable.BackupRetention]} "
                + "on all nodes.");
        }
    }

    private static Finding? OfFollowers(MemberReport best, MemberReport[] backups)
    {
        MemberReport[] blind = [.. backups.Where(node => node.BackupAge > FollowerAgeMax
            && node is { BackupFailure: null, Leader: not null } && (node.BackupId, node.BackupKey) == (best.BackupId, best.BackupKey))];
        if (blind.Length == 0 || best.BackupRestorable != true || best.BackupAge > AgeMax)
            return null;
        return new Finding(
            "backup_not_shared", null, FindingLevel.Problem,
            $"The backup is up to date at the destination of node {best.Name}, but missing or outdated at that of {Nodes(blind)}.",
            "The destination is probably not shared, so the nodes cannot continue each other's backup. "
            + "Mount the same directory on all nodes, or give them the same S3 endpoint.");
    }

    /// <summary>The writer's report, which alone has gaps and verifications; otherwise the leader's, or that with the newest backup.</summary>
    private static MemberReport? Best(ClusterView cluster) => cluster.Reports.Where(HasBackup).MinBy(node => (
        node.BackupWriter != true, node.BackupSettingsDiffer == true, node.BackupWriter != true && node.Name != cluster.Own.Leader,
        node.BackupRestorable != true, node.BackupAge));

    private static bool HasBackup(MemberReport node) => node.BackupId is not null;

    private static string AgeOf(MemberReport node) => Figures.Duration(node.BackupAge ?? TimeSpan.Zero);

    private static TimeSpan? SinceVerified(MemberReport node) =>
        node.Now - node.BackupVerified is { } since ? TimeSpan.FromTicks(Math.Max(0, since.Ticks)) : null;

    /// <summary>Null if the command would be incomplete: the caller may not see the destination, or the backup needs a key file.</summary>
    private static string? Command(string verb, MemberReport node) => node is { BackupTo: { } destination, BackupKey: null }
        ? $"lutra backup {verb} {ShellWord.Quote(destination)}"
        : null;
}
