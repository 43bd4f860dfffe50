using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing;

/// <summary>Applies the retention while this node writes the backup, and records it in the timeline. One thread only.</summary>
internal sealed class Retention(BackupContext context)
{
    private readonly RetentionChange change = new(context);
    private (BackupPoint? End, long SinceMillis) unchanged;
    private (TimelineName Timeline, BaseCopy Newest, TimeSpan Retention)? recorded;

    // The oldest point that this node's last deletion left, until the promise is sure to say so.
    private (TimelineName Timeline, long Millis)? prunedTo;

    /// <summary>This node is not the writer, and so cannot tell whether the cluster runs.</summary>
    public void Pause()
    {
        unchanged = default;
        change.Pause();
    }

    /// <param name="isWritingBase">This node's parts without a manifest are still needed.</param>
    /// <param name="isIntact">Reads a base copy back. Nothing is deleted unless the copy that replaces it is intact.</param>
    /// <returns>Whether the survey is outdated, because a base copy was deleted or is corrupt.</returns>
    public bool Prune(Survey survey, bool isWritingBase, Predicate<BaseCopy> isIntact)
    {
        var expiry = new Expiry(survey, change.InForce(survey) - StallOf(survey), isWritingBase ? null : context.Replica.Raft.Id.Value);
        if (expiry.DropsPoints && !isIntact(expiry.Oldest!.Value))
            return true;
        if (expiry.ExpiredUntil is { } kept)
            (prunedTo, recorded) = ((survey.Timeline.Name, kept.TimeMillis), null);
        expiry.Apply(message => context.Log(new NodeEvent(NodeEventLevel.Information, message)));
        return expiry.Bases.Count > 0;
    }

    /// <summary>Writes the promise again after each base copy, so that it outlasts a cleanup of the oldest objects.</summary>
    public void Record(Surveyed known)
    {
        var (survey, timeline, retention) = (known.Survey, known.Survey.Timeline, change.InForce(known.Survey));
        if (survey.Intervals is not [var oldest, ..] || recorded == (timeline.Name, survey.Bases.Last(), retention))
            return;

        // A promise that was lost with the oldest points still covers them.
        var since = BackupAssessment.LostBeginning(context, known)?.From ?? oldest.Start.Time;
        var promise = new RetentionPromise(retention, since.ToUnixTimeMilliseconds());
        if (prunedTo is var (name, millis) && name == timeline.Name)
            promise = promise with { SinceMillis = millis };
        else if (timeline.FindPromise() is { } earlier && earlier.Retention == promise.Retention)
            promise = earlier;
        timeline.Put(promise);
        (prunedTo, recorded) = (null, (timeline.Name, survey.Bases.Last(), retention));
    }

    /// <summary>
    /// For how long this node has been the writer without the log in the destination growing, once that cannot be idleness. The log
    /// records no time then, so nothing would ever expire from a destination that is full.
    /// </summary>
    private TimeSpan StallOf(Survey survey)
    {
        if (unchanged.End is null || unchanged.End != survey.LogEnd)
            unchanged = (survey.LogEnd, context.Clock.NowMillis);
        var millis = context.Clock.NowMillis - unchanged.SinceMillis;
        return TimeSpan.FromMilliseconds(millis > 2 * context.IntervalMillis(Survey.MarkerIntervalMax) ? millis : 0);
    }
}
