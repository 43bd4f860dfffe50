namespace Lutra.Node.Backup;

/// <summary>
/// Keeps the timeline restorable while this node leads: surveys it, writes base copies, and deletes what has expired. Its work can take hours,
/// so it does not share a thread with the <see cref="LogShipper"/>. One thread only.
/// </summary>
internal sealed class ArchiveKeeper(BackupContext context, Archive archive, Func<ShippedLog> shipped) : IDisposable
{
    private const long CheckMillis = 60_000;

    // A base copy pins tables, which must not stay on the disk for as long as the destination is down.
    private const long StalledMillisMax = 60_000;

    private static readonly TimeSpan SurveyIntervalMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan BaseIntervalMax = TimeSpan.FromDays(1);

    private volatile Surveyed? surveyed;
    private volatile BaseWriter? writer;
    private long progressMillis;
    private long nextSurveyMillis;
    private long nextCheckMillis;
    private long checkedCost;
    private bool isBaseRequested;

    /// <summary>Null while this node does not lead. Thread-safe, like the next member.</summary>
    public Surveyed? Surveyed => surveyed;

    public bool IsWritingBase => writer is not null;

    /// <summary>The newest point turned out not to be restorable, although no object is missing.</summary>
    public void RequestBase() => isBaseRequested = true;

    public void Round()
    {
        // A deposed leader finishes its copy, or none might ever be finished where leaders change often.
        if (writer is { } unfinished && !ContinueBase(unfinished))
            return;
        var log = shipped();
        if (context.LeaderTerm != log.Term || log.Timeline is not { } name)
        {
            surveyed = null;
            return;
        }

        var timeline = archive[name];
        if (IsSurveyDue(timeline, log))
            SurveyAndPrune(timeline, log);
        if (!IsBaseDue(surveyed!, log))
            return;
        (writer, progressMillis, nextSurveyMillis) = (new BaseWriter(context, timeline), context.Clock.NowMillis, 0);
        if (ContinueBase(writer))
            SurveyAndPrune(timeline, shipped());
    }

    public void Dispose()
    {
        writer?.Dispose();
        writer = null;
    }

    private bool IsSurveyDue(Timeline timeline, ShippedLog log)
    {
        if (surveyed is not { } known || known.Log.Takeovers != log.Takeovers || context.Clock.NowMillis >= nextSurveyMillis)
            return true;
        if (log.Cost == checkedCost || context.Clock.NowMillis < nextCheckMillis)
            return false;
        // Uploads would not notice that somebody has emptied the destination.
        var isChanged = !timeline.Bases().Contains(known.Survey.Bases.LastOrDefault());
        (checkedCost, nextCheckMillis) = (log.Cost, context.Clock.NowMillis + CheckMillis);
        return isChanged;
    }

    private void SurveyAndPrune(Timeline timeline, ShippedLog log)
    {
        Publish(timeline, log);
        (nextSurveyMillis, nextCheckMillis) = (context.Clock.NowMillis + context.IntervalMillis(SurveyIntervalMax), context.Clock.NowMillis + CheckMillis);
        // If deleting is denied, the next round goes on to write a base copy all the same.
        if (Retention.Prune(surveyed!.Survey, context.Backup.Retention, context.Replica.Raft.Id.Value))
            Publish(timeline, log);
    }

    private void Publish(Timeline timeline, ShippedLog log) => surveyed = new Surveyed(new Survey(timeline), log);

    /// <summary>When replaying the log would take twice as long as a new copy, and daily, so that old ones can expire.</summary>
    private bool IsBaseDue(Surveyed known, ShippedLog log)
    {
        var survey = known.Survey;
        if (!survey.IsEndRestorable)
            return true;
        var (newest, tuning) = (survey.Bases.Last(), context.Options.Tuning);
        if (log.Head!.Value.End.Index <= newest.Point.Index)
            return false;
        var cost = survey.CostSinceBase + log.Cost - known.Log.Cost;
        return isBaseRequested
            || cost >= Math.Max(tuning.BackupLogCostMin, 2L * newest.Parts * tuning.BackupObjectBytes)
            || survey.AgeOf(newest).TotalMilliseconds >= context.IntervalMillis(BaseIntervalMax);
    }

    /// <summary>True once the copy has ended.</summary>
    private bool ContinueBase(BaseWriter current)
    {
        try
        {
            for (; !current.HasAllParts; progressMillis = context.Clock.NowMillis)
                current.WritePart();
        }
        catch when (current.IsBroken || context.Clock.NowMillis - progressMillis > StalledMillisMax)
        {
            Dispose();
            throw;
        }

        // Otherwise there would seem to be a gap between the log and the copy.
        var log = shipped();
        if (log.Timeline == current.Timeline.Name && log.Head!.Value.End.Index < current.Copy.Point.Index)
            return false;
        if (current.TryWriteManifest())
        {
            CoveragePoints.BackupBaseWritten.Hit();
            context.Tell(new NodeEvent(NodeEventLevel.Information, $"Wrote a base copy of revision {current.Copy.Point.Revision} to {archive.Location}."));
            isBaseRequested = false;
        }

        Dispose();
        return true;
    }
}

/// <param name="Log">What had been uploaded when the survey began.</param>
internal sealed record Surveyed(Survey Survey, ShippedLog Log);
