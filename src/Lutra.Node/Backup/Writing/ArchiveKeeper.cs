using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Keeps the timeline restorable while this node writes it: surveys it, writes base copies, merges the log and deletes what has expired.
/// Its work can take hours, so it does not share a thread with the <see cref="LogShipper"/>. One thread only.
/// </summary>
internal sealed class ArchiveKeeper(BackupContext context, Archive archive, LogShipper shipper) : IDisposable
{
    // A base copy pins tables, which must not stay on the disk for as long as the destination is down. It also holds up pruning.
    private static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BaseIntervalMax = TimeSpan.FromDays(1);

    private readonly KnownDamage damage = new(context);
    private readonly LogMerger merger = new(context.Options.Tuning, context.ReadLog);
    private readonly Retention retention = new(context);
    private readonly Renewal renewal = new();

    // These fail on their own: a destination that refuses deletions must still get base copies, and must stay reported meanwhile.
    private readonly Attempts expiring = new(context, "Deleting expired backup objects", pauseMillisMax: 0);
    private readonly Attempts merging = new(context, "Merging the log of the backup", context.Options.Tuning.BackupMergeMillis);
    private readonly Attempts renewing = new(context, "Reading the backup back", pauseMillisMax: 600_000);
    private volatile Surveyed? surveyed;
    private volatile BaseWriter? writer;
    private long progressMillis;
    private long nextSurveyMillis;
    private long nextIdleCheckMillis = context.Clock.NowMillis + context.IntervalMillis(BaseIntervalMax);
    private bool isBaseRequested;

    /// <summary>Null while this node is not the writer. Thread-safe, like the next two members.</summary>
    public Surveyed? Surveyed => surveyed;

    public bool IsWritingBase => writer is not null;

    /// <summary>Why expiry, merging or a renewal last failed; null if they work. <see cref="Round"/> throws other failures.</summary>
    public string? Failure => expiring.Failure ?? merging.Failure ?? renewing.Failure;

    /// <summary>The newest point turned out not to be restorable, although no object is missing.</summary>
    public void RequestBase() => isBaseRequested = true;

    /// <summary>Repeats the latest survey now.</summary>
    public void Resurvey()
    {
        nextSurveyMillis = 0;
        Publish(surveyed!.Survey.Timeline, surveyed.Log);
    }

    public void Round()
    {
        // A former writer finishes its copy, or none might ever be finished where leaders change often.
        if (writer is { } unfinished)
            ContinueBase(unfinished);
        if (context.Role is not { WriterTerm: not null, MayDelete: true })
        {
            expiring.Abandon();
            merging.Abandon();
            renewing.Abandon();
        }

        var log = shipper.Shipped;
        if (context.WriterTerm != log.Term || log.Timeline is not { } name)
        {
            surveyed = null;
            retention.Pause();
            return;
        }

        var timeline = archive[name];
        if (surveyed?.Log.Takeovers != log.Takeovers || context.Clock.NowMillis >= nextSurveyMillis || damage.HasNews)
            SurveyAndPrune(timeline, log);
        CheckIdleCopy(timeline, log);
        var survey = surveyed!.Survey;
        var isRequested = isBaseRequested || renewal.NeedsCopy(survey);
        var facts = new KeeperFacts(surveyed.LacksLog, IsWritingBase, isRequested, context.Role.MayDelete, SinceBase(surveyed, log));
        switch (KeeperPlan.Next(facts))
        {
            case KeeperStep.TakeOverAgain:
                shipper.RequestTakeover(surveyed.Log.Takeovers);
                break;
            case KeeperStep.WriteBase:
                renewal.CopyBegins(survey);
                (writer, progressMillis, nextSurveyMillis) = (new BaseWriter(context, timeline), context.Clock.NowMillis, 0);
                if (ContinueBase(writer))
                    SurveyAndPrune(timeline, shipper.Shipped);
                break;
            case KeeperStep.Tidy:
                retention.Record(surveyed);
                var hasMerged = false;
                merging.Run(() => hasMerged = merger.Round(survey, log.Head, context.Clock.NowMillis, damage.Add), () => hasMerged);
                renewing.Run(() => renewal.Finish(survey, damage, Log));
                break;
        }
    }

    public void Dispose()
    {
        writer?.Dispose();
        writer = null;
    }

    private void SurveyAndPrune(Timeline timeline, ShippedLog log)
    {
        Publish(timeline, log);
        // Uploads would not notice that somebody has deleted objects.
        nextSurveyMillis = context.Clock.NowMillis + surveyed!.Survey.IntervalMillis(context.Backup.Retention);
        if (!context.Role.MayDelete)
            return;
        var isOutdated = true;
        expiring.Run(() => isOutdated = retention.Prune(surveyed.Survey, IsWritingBase, copy => IsIntact(timeline, copy)));
        if (isOutdated)
            Publish(timeline, log);
    }

    private void Log(string message) => context.Log(new NodeEvent(NodeEventLevel.Information, message));

    /// <summary>A store that is written to gets a new base copy daily. That of an idle store is read back as often instead.</summary>
    private void CheckIdleCopy(Timeline timeline, ShippedLog log)
    {
        if (context.Clock.NowMillis < nextIdleCheckMillis)
            return;
        var newest = surveyed!.Survey.Bases.TakeLast(1).Where(copy => log.Head?.End.Index <= copy.Point.Index);
        if (newest.Any(copy => !IsIntact(timeline, copy)))
            Publish(timeline, log);
        nextIdleCheckMillis = context.Clock.NowMillis + context.IntervalMillis(BaseIntervalMax);
    }

    private bool IsIntact(Timeline timeline, BaseCopy copy)
    {
        var isIntact = damage.IsIntact(timeline, copy);
        isBaseRequested |= !isIntact;
        return isIntact;
    }

    private void Publish(Timeline timeline, ShippedLog log)
    {
        var survey = damage.Survey(timeline);

        // Looking for other timelines costs requests, and a backup that began without a gap does not get one there later.
        var beganWithoutGap = surveyed is { KeyChangeGap: null, Survey.Intervals.Count: > 0 } && surveyed.Log.Timeline == log.Timeline;
        var found = new Surveyed(survey, log, beganWithoutGap ? null : GapAfterKeyChange(survey));
        var isPruned = BackupAssessment.LostBeginning(context, found) is { To: { } oldest }
            && timeline.FindPromise()?.SinceMillis >= oldest.ToUnixTimeMilliseconds();
        surveyed = found with { IsPruned = isPruned };
    }

    /// <summary>The revisions between the end of the log under the earlier key and the first base copy under this one.</summary>
    private static BackupGap? GapAfterKeyChange(Survey survey)
    {
        if (survey.Intervals is not [{ Start: var start }, ..])
            return null;
        var timeline = survey.Timeline;
        var before = timeline.UnderOtherKeys().Select(name => timeline.Archive[name].FindHead(start.Index)).MaxBy(head => head?.End.Index);
        return before is { End: var end } && end.Revision < start.Revision - 1 ? new BackupGap(end.Time, start.Time) : null;
    }

    /// <summary>A copy is due when replaying the log would take twice as long, and daily, so that old ones can expire.</summary>
    private LogSinceBase? SinceBase(Surveyed known, ShippedLog log)
    {
        var survey = known.Survey;
        if (!survey.IsEndRestorable)
            return null;
        var (newest, tuning) = (survey.Bases.Last(), context.Options.Tuning);
        return new LogSinceBase(
            Entries: log.Head!.Value.End.Index - newest.Point.Index,
            Cost: survey.CostSinceBase + log.Cost - known.Log.Cost,
            CostMax: Math.Max(tuning.BackupLogCostMin, 2L * newest.Parts * tuning.BackupObjectBytes),
            AgeMillis: (long)survey.AgeOf(newest).TotalMilliseconds,
            AgeMillisMax: context.IntervalMillis(BaseIntervalMax));
    }

    /// <summary>True once the copy has ended.</summary>
    private bool ContinueBase(BaseWriter current)
    {
        try
        {
            for (; !current.HasAllParts; Progressed())
                current.WritePart();

            // Otherwise there would seem to be a gap between the log and the copy.
            var log = shipper.Shipped;
            if (log.Timeline == current.Timeline.Name && log.Head!.Value.End.Index < current.Copy.Point.Index)
            {
                Progressed();
                return false;
            }

            if (current.TryFinish(Progressed))
            {
                CoveragePoints.BackupBaseWritten.Hit();
                Log($"Wrote a base copy of revision {current.Copy.Point.Revision} to {archive.Location}.");
                isBaseRequested = false;
                renewal.CopyWritten();
            }
        }
        catch (BackupDamageException found)
        {
            damage.Add(current.Copy.Name, found);
            End();
            throw;
        }
        catch when (current.IsBroken || context.Clock.NowMillis - progressMillis > context.IntervalMillis(StallMax))
        {
            End();
            throw;
        }

        End();
        return true;

        void Progressed() => progressMillis = context.Clock.NowMillis;

        void End()
        {
            Dispose();
            nextSurveyMillis = 0;
        }
    }
}

/// <summary>The latest survey of the timeline.</summary>
/// <param name="Log">What had been uploaded when the survey began.</param>
/// <param name="KeyChangeGap">The period that neither the earlier key nor this one can restore; null if there is none.</param>
internal sealed record Surveyed(Survey Survey, ShippedLog Log, BackupGap? KeyChangeGap)
{
    /// <summary>Older points are gone before their time, and <see cref="Pruning"/> has withdrawn their promise.</summary>
    public bool IsPruned { get; init; }

    /// <summary>Whether objects that had been uploaded are missing from the end of the log.</summary>
    public bool LacksLog => Survey.LogEnd is not { } found || Log.Head is not { } uploaded || found.Index < uploaded.End.Index;
}
