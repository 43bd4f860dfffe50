using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Writing.Plans;
using Lutra.Raft;

namespace Lutra.Node.Backup.Writing;

/// <summary>
/// Uploads the committed log while this node is the writer. Other nodes only look how far it has come, and retain the rest of their logs in
/// case they take over. Committed entries are the same on all nodes, so what a former writer still uploads is correct too. One thread only.
/// </summary>
internal sealed class LogShipper
{
    private readonly BackupContext context;
    private readonly Archive archive;
    private readonly ShippingSchedule schedule;
    private readonly UploadedLog log;
    private readonly LogTakeover takeover;
    private volatile int outdatedTakeovers;
    private WriterState state = WriterState.Watching;

    public LogShipper(BackupContext context, Archive archive)
    {
        (this.context, this.archive) = (context, archive);
        schedule = new ShippingSchedule(context.IntervalMillis(Survey.MarkerIntervalMax));
        log = new UploadedLog(context, archive, schedule);
        takeover = new LogTakeover(context, archive, log, schedule);
    }

    /// <summary>Thread-safe.</summary>
    public ShippedLog Shipped => log.Shipped;

    /// <summary>Whether this node was the last to upload, and has applied more. Thread-safe.</summary>
    public bool IsBehind => Shipped is { Term: > 0, Head.End: var end } own && own.Term == context.Replica.Standing?.Term
        && (end.Revision < context.Replica.Keyspace.Revision.Value || (ulong)end.ClearedAt < context.Replica.Keyspace.ClearedAt);

    /// <summary>This node is the writer, and its last round succeeded.</summary>
    public bool IsUploading => state == WriterState.Uploading;

    /// <summary>Asks the destination again what it has, unless that has happened since this many takeovers. Thread-safe.</summary>
    public void RequestTakeover(int after) => outdatedTakeovers = after;

    /// <summary>Records the time in the log now, if it is idle. Thread-safe.</summary>
    public void RequestMarker() => schedule.RequestMarker();

    /// <summary>Uploads what was applied when it began. After an exception the next round asks the destination what it has.</summary>
    /// <param name="isInDoubt">Checks that the destination has the end of the log, even if there is nothing to upload.</param>
    public void Round(bool isInDoubt)
    {
        var role = context.Role;
        On(WriterStates.EventOf(role, Shipped, outdatedTakeovers));
        try
        {
            if (state == WriterState.Watching)
                Watch();
            if (state == WriterState.Finishing)
                Finish();
            if (state == WriterState.Uploading && !IsHeadOwn(isInDoubt))
                On(WriterEvent.Interrupted);
            if (state == WriterState.TakingOver && takeover.Run(role.WriterTerm!.Value))
                On(WriterEvent.TookOver);
            if (state == WriterState.Uploading && !Ship(isLast: false))
                On(WriterEvent.Interrupted);
        }
        catch
        {
            On(WriterEvent.Interrupted);
            throw;
        }
    }

    /// <summary>The node is stopping: uploads the rest if it wrote the last object, even if it has just handed over.</summary>
    public void Finish()
    {
        if (log.Link is not null && IsHeadOwn(isInDoubt: false))
            Ship(isLast: true);
    }

    private void On(WriterEvent happened) => state = WriterStates.Next(state, happened);

    private void Watch()
    {
        var applied = context.Applied();

        // Nobody continues this node's backup, so neither its end nor a failure to find that may hold the log.
        if (context.Role.HasOtherTarget)
            log.Retain(applied.Index);
        if (schedule.IsWatchDue(context.Clock.NowMillis, applied.Index - Shipped.Head?.End.Index))
        {
            log.Refresh(applied);
            schedule.Watched(context.Clock.NowMillis);
            if (Shipped.Head?.End is { } end && end.Index < applied.Index)
                log.Completed(end with { TimeMillis = CompleteUntilMillis(end, applied) });
        }

        log.Completed(applied);
    }

    /// <summary>The backup lacks no write from before its first missing one, which may be much newer than its last one.</summary>
    private long CompleteUntilMillis(BackupPoint end, BackupPoint applied)
    {
        for (var index = end.Index + 1; index <= applied.Index; index++)
        {
            if (context.ReadLog(index, index) is not [var missing])
                return end.TimeMillis;

            // Other entries, such as the first of a new leader, have no time and change no data.
            if (missing.Kind == EntryKind.Command)
                return LogContent.TimeOf(missing) ?? end.TimeMillis;
        }

        return applied.TimeMillis;
    }

    /// <summary>False if the log in the destination no longer ends where this node left it. Asks only after a pause.</summary>
    private bool IsHeadOwn(bool isInDoubt)
    {
        var (head, nowMillis) = (Shipped.Head!.Value, context.Clock.NowMillis);
        if (!schedule.IsConfirmationDue(nowMillis, hasEntries: head.End.Index < context.Applied().Index, isInDoubt))
            return true;
        var end = archive[Shipped.Timeline!].FindHead(head.First)?.End.Index;
        schedule.Confirmed(nowMillis);
        return end == head.End.Index;
    }

    /// <summary>False if it must take over again.</summary>
    private bool Ship(bool isLast)
    {
        var (timeline, before, applied) = (Shipped.Timeline!, Shipped.Head!.Value, context.Applied());
        for (var head = before; head.End.Index < applied.Index; head = Shipped.Head!.Value)
        {
            if (context.ReadLog(head.End.Index + 1, applied.Index) is not { } entries)
                return false;
            if (entries.Count == 0)
                return true;
            var last = (long)entries[^1].Index.Value;
            var revision = last == applied.Index ? applied.Revision : 0;
            var timeMillis = entries.Reverse().Select(entry => LogContent.TimeOf(entry)).FirstOrDefault(time => time is not null) ?? head.End.TimeMillis;
            var known = revision > 0 ? applied : head.End;
            if (head.End.Index < applied.ClearedAt && applied.ClearedAt <= last)
                known = applied with { Revision = Math.Max(1, revision) };
            var end = known with { Index = last, TimeMillis = timeMillis };
            log.Put(timeline, new LogObject(end, entries.Count), new LogContent(log.Link!.Value, entries, revision));
        }

        var newest = Shipped.Head!.Value;
        var marker = schedule.EndRound(context.Clock.NowMillis, before, newest, isLast);
        if (marker == Marker.AfterWrites)
            Mark(timeline, applied with { TimeMillis = newest.End.TimeMillis });
        else if (marker == Marker.Idle)
            MarkIdle(timeline, applied);
        log.Completed(applied);
        return true;
    }

    /// <summary>Records that nothing was written until now, which a node that is cut off would not know.</summary>
    private void MarkIdle(TimelineName timeline, BackupPoint applied)
    {
        context.CatchUp();
        if (context.Applied().Index == applied.Index)
            Mark(timeline, applied);
    }

    private void Mark(TimelineName timeline, BackupPoint at) =>
        log.Put(timeline, new LogObject(at, Count: 0), new LogContent(log.Link!.Value, [], at.Revision));
}
