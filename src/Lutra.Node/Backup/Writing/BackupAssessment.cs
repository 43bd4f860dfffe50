using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Backup.Writing;

/// <summary>What a node can claim about the backup: what it has seen in the destination, against what the cluster had before.</summary>
/// <param name="known">Null unless this node writes the backup.</param>
/// <param name="verification">Null if there is none, or it is not this node's task.</param>
/// <param name="otherBranches">The other histories of this cluster in the destination.</param>
internal sealed class BackupAssessment(
    BackupContext context, ShippedLog log, Surveyed? known, ScheduledVerification.Outcome? verification,
    IReadOnlyList<TimelineName> otherBranches)
{
    private IReadOnlyList<RestorableInterval> Intervals => known?.Survey.Intervals ?? [];

    /// <summary>Whether this node writes the backup and knows that its newest point cannot be restored.</summary>
    public bool IsBroken => HasOpenGap || HasFailedVerification;

    /// <summary>The ids of the damage that is not acknowledged. They are part of the format of <c>backup-state</c>.</summary>
    public IEnumerable<string> Damage => ClosedGaps().Select(IdOf).Concat(otherBranches.Select(IdOf))
        .Concat(verification?.Problems.Select(problem => problem.Id) ?? []).Where(IsNew);

    private bool HasOpenGap => known is { Survey.IsEndRestorable: false } or { LacksLog: true }
        || (log.HasBegunAnew && context.WriterTerm == log.Term && known?.Log.Takeovers != log.Takeovers);

    private bool HasFailedVerification => verification?.Unrestorable is { } copy && known?.Survey.Bases.LastOrDefault() == copy;

    /// <summary>The period before the oldest point that was restorable earlier, and that has neither expired nor been pruned.</summary>
    public static BackupGap? LostBeginning(BackupContext context, Surveyed known) =>
        known is { IsPruned: false, Survey: var survey } && context.Agreement.State is { OldestMillis: > 0 } state
        && (state.Target, state.Branch) == (context.Agreement.Settings!.Target, survey.Timeline.Name.Branch)
        && survey.Intervals is [var first, ..] && first.Start.Index > state.OldestIndex
        && survey.AgeOf(first.Bases[0]) < context.Backup.Retention
        && context.Clock.WallMillis - first.Start.TimeMillis < context.Backup.Retention.TotalMilliseconds
            ? new BackupGap(new BackupPoint(0, 0, state.OldestMillis).Time, first.Start.Time)
            : null;

    /// <summary>The id by which another history of this cluster is acknowledged.</summary>
    public static string IdOf(TimelineName other, TimelineName? own) => $"{other.Branch} beside {own?.Branch}";

    public BackupStatus ToStatus(string destination)
    {
        var ageMillis = AgeMillis();
        List<BackupGap> gaps = [.. ClosedGaps().Select(gap => gap with { IsAcknowledged = !IsNew(IdOf(gap)) })];
        if (HasOpenGap && Intervals is [.., var newest])
            gaps.Add(new BackupGap(newest.End.Time, null));
        var age = TimeSpan.FromMilliseconds(Math.Max(0, ageMillis ?? context.Clock.NowMillis));
        return new BackupStatus(destination, age, IsRestorable: ageMillis is not null)
        {
            Timeline = log.Timeline?.ToString(),
            Retention = context.Backup.Retention,
            IsWriter = context.WriterTerm is not null,
            SettingsDiffer = context.Role.Differs,
            Oldest = Intervals is [var oldest, ..] ? oldest.Start.Time : null,
            Gaps = gaps,
            OtherTimelines = [.. otherBranches.Where(other => IsNew(IdOf(other))).Select(other => other.ToString())],
            Verified = verification?.Verified,
            VerifyFailure = verification?.Problems.FirstOrDefault(problem => IsNew(problem.Id))?.Message,
            VerifyInterruption = verification?.Interruption,
        };
    }

    /// <summary>The age of the newest restorable point; null if none is known.</summary>
    private long? AgeMillis()
    {
        if (log.Head is null || HasFailedVerification || (known is null && context.Role.IsBrokenElsewhere))
            return null;
        return !HasOpenGap ? context.Clock.NowMillis - log.CompleteAtMillis
            : Intervals is [.., var last] ? context.Clock.WallMillis - last.End.TimeMillis
            : null;
    }

    private IEnumerable<BackupGap> ClosedGaps()
    {
        var between = Intervals.Zip(Intervals.Skip(1), (before, after) => new BackupGap(before.End.Time, after.Start.Time));
        return known is not null && (known.KeyChangeGap ?? LostBeginning(context, known)) is { } first
            ? between.Prepend(first)
            : between;
    }

    private bool IsNew(string damage) => !context.Agreement.Acknowledged.Contains(damage);

    private string IdOf(BackupGap gap) =>
        $"{log.Timeline} from {gap.From.ToUnixTimeMilliseconds()} to {gap.To?.ToUnixTimeMilliseconds()}";

    private string IdOf(TimelineName other) => IdOf(other, log.Timeline);
}
