using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Decides when a retention that is shorter than the timeline's takes effect. A copy of an idle cluster cannot tell that it is one, so the
/// writer leaves a notice and waits. An original that still runs either deletes the notice, or has moved to a later timeline because of the
/// copy's writes. One thread only.
/// </summary>
internal sealed class RetentionChange(BackupContext context)
{
    private const int SurveysToObject = 3;

    private (Survey Survey, TimeSpan InForce)? last;

    // Since when nobody has objected. A full destination takes no notice, and must not have to wait forever.
    private (long SinceMillis, bool HasNotice)? waiting;
    private bool hasWarned;

    private TimeSpan Own => TimeSpan.FromMilliseconds((long)context.Backup.Retention.TotalMilliseconds);

    private string OwnNotice => $"{RetentionPromise.NoticePrefix}{(long)Own.TotalMilliseconds}";

    /// <summary>This node is not the writer, and another may change the timeline's retention.</summary>
    public void Pause() => (last, waiting, hasWarned) = (null, null, false);

    /// <summary>The retention by which this node may delete. Takes requests only once for each survey.</summary>
    public TimeSpan InForce(Survey survey)
    {
        if (last?.Survey.Timeline.Name != survey.Timeline.Name)
            Pause();
        if (last?.Survey == survey)
            return last.Value.InForce;

        // A copy gets its own timeline unless this cluster is idle.
        var isBusy = last is { } before && waiting is null && before.Survey.LogEnd?.Index != survey.LogEnd?.Index;
        last = (survey, isBusy ? Own : Review(survey));
        return last.Value.InForce;
    }

    private TimeSpan Review(Survey survey)
    {
        var timeline = survey.Timeline;
        string[] names = [.. timeline.List(RetentionPromise.Directory).Select(found => found.Name)];
        if (names.Max(name => RetentionPromise.Parse(name)?.Retention) is { } promised && promised > Own)
            return IsUnopposed(survey, promised, names.Contains(OwnNotice)) ? Own : promised;

        string[] notices = [.. names.Where(name => name.StartsWith(RetentionPromise.NoticePrefix, StringComparison.Ordinal))];
        if (last is not null && notices.Any(notice => notice != OwnNotice))
            Warn($"Another cluster, probably a clone of this one, wants to shorten the retention of the backup timeline {timeline.Name}.");
        timeline.Delete(notices);
        waiting = null;
        return Own;
    }

    private bool IsUnopposed(Survey survey, TimeSpan promised, bool hasNotice)
    {
        var (timeline, nowMillis) = (survey.Timeline, context.Clock.NowMillis);
        var waitMillis = SurveysToObject * survey.IntervalMillis(promised);
        if (waiting is null)
        {
            context.Log(new NodeEvent(
                NodeEventLevel.Information,
                $"The backup timeline {timeline.Name} has a longer retention than this node, which stays in force for "
                + $"{waitMillis / 1000} s, in case this cluster is a clone."));
        }

        var isNoticeDeleted = waiting is { HasNotice: true } && !hasNotice;
        var sinceMillis = waiting is { } earlier && !isNoticeDeleted ? earlier.SinceMillis : nowMillis;
        waiting = (sinceMillis, hasNotice || TryPutNotice(timeline));
        var hasWaited = nowMillis - sinceMillis >= waitMillis;
        if (!isNoticeDeleted && !(hasWaited && HasLaterBranch(timeline)))
            return hasWaited;
        Warn($"The backup timeline {timeline.Name} keeps its longer retention, because this cluster may be a clone of one that needs it.");
        return false;
    }

    private bool TryPutNotice(Timeline timeline)
    {
        try
        {
            timeline.Put(OwnNotice, []);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private bool HasLaterBranch(Timeline timeline) => timeline.Archive.Timelines().Any(other =>
        other.Cluster == timeline.Name.Cluster && other.Branch > timeline.Name.Branch
        && !context.Agreement.Acknowledged.Contains(BackupAssessment.IdOf(other, timeline.Name)));

    private void Warn(string message)
    {
        if (!hasWarned)
            context.Log(new NodeEvent(NodeEventLevel.Warning, message));
        hasWarned = true;
    }
}
