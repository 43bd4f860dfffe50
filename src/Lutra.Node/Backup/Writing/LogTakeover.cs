using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Node.Model;
using Lutra.Node.Replica.Agreement;

namespace Lutra.Node.Backup.Writing;

/// <summary>Compares the log in the destination with this node's, and carries out the <see cref="ResumePlan"/>. One thread only.</summary>
internal sealed class LogTakeover(BackupContext context, Archive archive, UploadedLog log, ShippingSchedule schedule)
{
    /// <summary>False if it must be tried again.</summary>
    public bool Run(ulong term)
    {
        log.Link = null;
        var (timeline, head) = log.Locate(context.Applied());
        var link = head is null ? null : LinkOf(archive[timeline], head.Value);
        // After the listing, so that this node has every entry that it saw there, unless the cluster has lost that entry.
        context.CatchUp();
        var applied = context.Applied();
        schedule.Confirmed(context.Clock.NowMillis);

        var found = Examine(head, link, applied);
        var step = ResumePlan.Next(found, context.Agreement.IsEstablished, context.Role.IsLost);
        switch (step)
        {
            case ResumeStep.Continue:
                log.Link = link;
                log.Reached(timeline, head!.Value);
                break;
            case ResumeStep.ReportMissing:
                log.Forget(applied);
                break;
            case ResumeStep.Begin:
                Begin(timeline, applied);
                break;
            case ResumeStep.Restart:
                Restart(timeline, applied, head!.Value.End.Index);
                break;
            case ResumeStep.Branch:
                Branch(timeline, applied, found);
                break;
        }

        if (log.Link is null)
            return false;
        log.TakenOver(term, hasBegunAnew: step != ResumeStep.Continue);
        return true;
    }

    private FoundLog Examine(LogObject? head, UInt128? link, BackupPoint applied)
    {
        if (context.Agreement.IsMoved && log.Branches().Any())
            return FoundLog.OfOriginal;
        if (head is not { End.Index: var last })
            return FoundLog.None;
        if (last > applied.Index)
            return FoundLog.OtherHistory;
        var needed = ResumePlan.NeededIndex(last, link);
        return ResumePlan.Compare(link, context.ReadLog(needed, needed)?.Select(entry => LogContent.HashOf(entry)).ToArray());
    }

    private UInt128? LinkOf(Timeline timeline, LogObject head)
    {
        try
        {
            return timeline.Read(head).Link;
        }
        catch (BackupDamageException damage)
        {
            Warn(damage.Message);
            return null;
        }
    }

    private void Begin(TimelineName timeline, BackupPoint applied)
    {
        var (state, own) = (context.Agreement.State, context.Agreement.Settings!.Target);
        var warning = archive[timeline].UnderOtherKeys().Any() && state?.Target != own
                ? $"The backup key has changed; starting the timeline {timeline}. Keep the earlier key for one retention period."
            : state is not null && state.Target.Destination != own.Destination
                ? $"The backup destination has changed; starting the timeline {timeline} in {archive.Location}. "
                    + "Keep the earlier destination for one retention period."
            : applied.Revision > 1
                ? $"{archive.Location} has no backup of this cluster; starting the timeline {timeline}. "
                    + "That is normal after a restore. Otherwise check the destination, and that its volume is mounted."
            : null;
        Start(timeline, applied, after: -1, warning);
    }

    private void Branch(TimelineName timeline, BackupPoint applied, FoundLog found)
    {
        var reason = found == FoundLog.OfOriginal
            ? "This node has started in another directory, so it may be a clone of one that still runs."
            : $"The backup timeline {timeline} has writes that this cluster does not have. Were its data directories replaced by older "
                + "copies, or does a clone run elsewhere?";
        var branch = timeline with { Branch = log.Branches().Append(timeline).Max(name => name.Branch) + 1 };
        Start(branch, applied, after: -1, $"{reason} Starting the timeline {branch}.");
    }

    private void Restart(TimelineName timeline, BackupPoint applied, long after)
    {
        CoveragePoints.BackupGap.Hit();
        Start(
            timeline, applied, after,
            $"The backup in {archive.Location} cannot be continued from this node's log. It has a gap until a new base copy is complete.");
    }

    /// <summary>Uploads a start marker, unless the entry that it needs cannot be read.</summary>
    /// <param name="after">Where the log of the timeline ends; -1 if it has none.</param>
    private void Start(TimelineName timeline, BackupPoint applied, long after, string? warning)
    {
        if (context.Role.IsStandIn)
            throw new IOException($"The writer of the backup has stalled, and this node cannot continue its log in {archive.Location}.");
        if (context.Agreement.Starting is { IsPinned: true } starting && starting.Index > after
            && PointOf(starting, timeline) is { } point)
        {
            starting.BegunAtMillis = point.TimeMillis;
            log.Put(timeline, new LogObject(point, Count: 0, IsStart: true), new LogContent(LogContent.UnknownLink, [], point.Revision));
        }
        else if (context.ReadLog(applied.Index, applied.Index) is [var entry])
        {
            var content = new LogContent(LogContent.HashOf(entry), [], applied.Revision);
            log.Put(timeline, new LogObject(applied, Count: 0, IsStart: true), content);
        }
        else
        {
            return;
        }

        context.Agreement.Began(timeline.Branch);
        if (warning is not null)
            Warn(warning);
    }

    /// <summary>The state of a restored cluster has the time of its source, but its timeline must begin after that of the source.</summary>
    private bool MayBeRestored(TimelineName timeline) =>
        context.Agreement.State is null && archive.Timelines() is { Count: > 0 } all && all.All(name => name.Cluster != timeline.Cluster);

    /// <summary>Null if the log after the state is gone.</summary>
    private BackupPoint? PointOf(StartingState starting, TimelineName timeline)
    {
        if (context.ReadLog(starting.Index + 1, long.MaxValue) is not { } entries)
            return null;
        var nextMillis = entries.Select(entry => LogContent.TimeOf(entry)).FirstOrDefault(time => time > 1) ?? context.Clock.WallMillis;

        // The time of a state never decreases, so it stays in the future once a clock has been ahead.
        var isStateTimeValid = starting.TimeMillis > 0 && starting.TimeMillis <= nextMillis && !MayBeRestored(timeline);
        var timeMillis = isStateTimeValid ? starting.TimeMillis : nextMillis - 1;
        return new BackupPoint(starting.Index, starting.Revision, timeMillis);
    }

    private void Warn(string message) => context.Log(new NodeEvent(NodeEventLevel.Warning, message));
}
