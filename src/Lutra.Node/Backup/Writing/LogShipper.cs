using Lutra.Node.Agreement;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Backup;

/// <summary>
/// Uploads the committed log while this node is the writer. Other nodes only look how far it has come, and retain the rest of their logs in
/// case they take over. Committed entries are the same on all nodes, so what a former writer still uploads is correct too. One thread only.
/// </summary>
internal sealed class LogShipper(BackupContext context, Archive archive)
{
    private const long FollowMillis = 10_000;

    // While the log grows by so few entries, retaining them costs nothing, and the listings would be a large part of all requests.
    private const long QuietFollowMillis = 25_000;
    private const int QuietEntriesMax = 100;

    // After a pause, a copy of this node may have continued the timeline. While uploads follow each other, it is always behind them.
    private const long PauseMillis = 5_000;

    // An uploaded object is expected this close to the applied index.
    private const int NearEntries = 1024;

    // A marker after every write would double the uploads of a store that is written to every other second.
    private const int QuietRoundsBeforeMarker = 3;

    private static readonly UInt128 UnknownLink = UInt128.Zero;

    private readonly ByteWriter content = new();
    private volatile ShippedLog shipped = new();
    private volatile int outdatedTakeovers;
    private ulong? continuesInTerm;
    private long followedMillis = -QuietFollowMillis;
    private long nextMarkerMillis;
    private int quietRounds;
    private long confirmedMillis;

    // The hash of the last uploaded entry, once this node has checked that its own log continues it.
    private UInt128? link;

    /// <summary>Thread-safe.</summary>
    public ShippedLog Shipped => shipped;

    /// <summary>Asks the destination again what it has, unless that has happened since this many takeovers. Thread-safe.</summary>
    public void RequestTakeover(int after) => outdatedTakeovers = after;

    /// <summary>Records the time in the log now, if it is idle. Thread-safe.</summary>
    public void RequestMarker() => Volatile.Write(ref nextMarkerMillis, 0);

    /// <summary>Uploads what was applied when it began. After an exception the next round asks the destination what it has.</summary>
    /// <param name="isInDoubt">Checks that the destination has the end of the log, even if there is nothing to upload.</param>
    public void Round(bool isInDoubt)
    {
        var (role, wroteInTerm) = (context.Role, continuesInTerm);
        continuesInTerm = null;
        if (role.WriterTerm is { } term)
        {
            var isOwn = wroteInTerm == term && shipped.Takeovers > outdatedTakeovers && IsHeadOwn(isInDoubt);
            if ((isOwn || TakeOver(term)) && Ship(isLast: false))
                continuesInTerm = term;
        }
        else if (wroteInTerm is not null && role.HasOtherTarget)
        {
            // The cluster's new backup may begin after the last upload to this one.
            Finish();
        }
        else
        {
            Follow();
        }
    }

    /// <summary>The node is stopping: uploads the rest if it wrote the last object, even if it has just handed over.</summary>
    public void Finish()
    {
        if (link is not null && IsHeadOwn(isInDoubt: false))
            Ship(isLast: true);
    }

    /// <summary>Whether this node was the last to upload, and has applied more. Thread-safe.</summary>
    public bool IsBehind => shipped is { Term: > 0, Head.End: var end } own && own.Term == context.Replica.Standing?.Term
        && (end.Revision < context.Replica.Keyspace.Revision.Value || (ulong)end.ClearedAt < context.Replica.Keyspace.ClearedAt);

    private void Follow()
    {
        var applied = context.Applied();

        // Nobody continues this node's backup, so neither its end nor a failure to find that may hold the log.
        if (context.Role.HasOtherTarget)
            Retain(applied.Index);
        var behind = applied.Index - shipped.Head?.End.Index;
        var pauseMillis = behind <= QuietEntriesMax ? QuietFollowMillis : FollowMillis;
        if (behind is null or > 0 && context.Clock.NowMillis - followedMillis >= pauseMillis)
        {
            (link, shipped) = (null, shipped with { Term = 0 });
            if (shipped is { Timeline: { } known, Head: { } before } && archive[known].FindHead(before.First) is { } after && before.IsBefore(after))
                Reached(known, after);
            else if (Locate(applied) is (var timeline, { } head))
                Reached(timeline, head);
            else
                Forget(applied);
            followedMillis = context.Clock.NowMillis;

            // The backup lacks no write from before its first missing entry, which may be much newer than its last one.
            if (shipped.Head?.End is { } end && end.Index < applied.Index && context.ReadLog(end.Index + 1, end.Index + 1) is [var next])
                Completed(end with { TimeMillis = LogContent.TimeOf(next) ?? end.TimeMillis });
        }

        Completed(applied);
    }

    /// <summary>False if the log in the destination no longer ends where this node left it. Asks only after a pause.</summary>
    private bool IsHeadOwn(bool isInDoubt)
    {
        var (head, nowMillis) = (shipped.Head!.Value, context.Clock.NowMillis);
        var isUploadDue = head.End.Index < context.Applied().Index || nowMillis >= nextMarkerMillis;
        if (nowMillis - confirmedMillis < PauseMillis || !(isUploadDue || isInDoubt))
            return true;
        var end = archive[shipped.Timeline!].FindHead(head.First)?.End.Index;
        confirmedMillis = nowMillis;
        return end == head.End.Index;
    }

    /// <summary>False if the entry that it needs is not durable here yet.</summary>
    private bool TakeOver(ulong term)
    {
        var before = shipped.Cost;
        if (!Resume())
            return false;
        shipped = shipped with { Term = term, Takeovers = shipped.Takeovers + 1, HasBegunAnew = shipped.Cost != before };
        return true;
    }

    private bool Resume()
    {
        link = null;
        var (timeline, head) = Locate(context.Applied());
        var theirs = head is null ? null : LinkOf(archive[timeline], head.Value);
        // After the listing, so that this node has every entry that it saw there, unless the cluster has lost that entry.
        context.CatchUp();
        var applied = context.Applied();
        confirmedMillis = context.Clock.NowMillis;
        if (context.Agreement.IsMoved && Branches().Any())
            return Branch(timeline, applied, "This node has started in another directory, so it may be a copy of one that still runs.");
        if (head is not { End.Index: var last })
            return MayBegin(applied) && Begin(timeline, applied);
        if (last > applied.Index)
            return Branch(timeline, applied, OtherWrites(timeline));

        // A log that begins with a starting state has no entry to compare yet.
        var compared = theirs == UnknownLink ? last + 1 : last;
        if (theirs is null || context.ReadLog(compared, compared) is not { } own)
            return Restart(timeline, applied, last);
        if (theirs != UnknownLink && own.Count == 0)
            return false;
        if (theirs != UnknownLink && LogContent.HashOf(own[0]) != theirs)
            return Branch(timeline, applied, OtherWrites(timeline));
        link = theirs;
        Reached(timeline, head.Value);
        return true;
    }

    private (TimelineName Timeline, LogObject? Head) Locate(BackupPoint applied)
    {
        var first = new TimelineName((ulong)context.Replica.Cluster.Value, Branch: 1, archive.KeyId);
        TimelineName[] all = [.. Branches()];
        var state = context.Agreement.State;
        var encryptedWith = all.Select(name => name.KeyId).OfType<string>().FirstOrDefault()
            ?? (state?.Target.Destination == context.Agreement.Settings!.Target.Destination ? state.Target.KeyId : null);
        if (archive.KeyId is null && encryptedWith is not null)
        {
            throw new IOException(
                $"The backup of this cluster in {archive.Location} is encrypted with the key {encryptedWith}, but this node has no key "
                + $"and writes no plaintext beside it. Set {context.Options.Names[OptionTable.BackupKeyFile]}, or use another "
                + "destination.");
        }

        // A later branch than the cluster's own is that of a copy.
        var branch = state?.Branch ?? all.Where(name => name.KeyId == first.KeyId).Max(name => (int?)name.Branch) ?? 1;
        var own = first with { Branch = branch };
        var near = shipped.Head?.First ?? (applied.Index - NearEntries);
        return (own, all.Contains(own) ? archive[own].FindHead(near) : null);
    }

    private IEnumerable<TimelineName> Branches() => archive.Timelines().Where(name => name.Cluster == (ulong)context.Replica.Cluster.Value);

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

    /// <summary>False until the other members have not found the cluster's backup either.</summary>
    private bool MayBegin(BackupPoint applied)
    {
        if (!context.Agreement.IsEstablished || context.Role.IsLost)
            return true;
        Forget(applied);
        return false;
    }

    private bool Begin(TimelineName timeline, BackupPoint applied)
    {
        var (state, own) = (context.Agreement.State, context.Agreement.Settings!.Target);
        var warning = archive[timeline].UnderOtherKeys().Any() && state?.Target != own
                ? $"The backup key has changed; starting the timeline {timeline}. Keep the earlier key for one retention period."
            : state is not null && state.Target.Destination != own.Destination
                ? $"The backup destination has changed; starting the timeline {timeline} in {archive.Location}. "
                    + "Keep the earlier destination for one retention period."
            : applied.Revision > 1
                ? $"{archive.Location} has no backup of this cluster; starting the timeline {timeline}. "
                    + "If there was one, check the destination, and that its volume is mounted."
            : null;
        return Start(timeline, applied, after: -1, warning);
    }

    private static string OtherWrites(TimelineName timeline) =>
        $"The backup timeline {timeline} has writes that this cluster does not have. Were its data directories replaced by older copies, "
        + "or does a copy of them run elsewhere?";

    private bool Branch(TimelineName timeline, BackupPoint applied, string reason)
    {
        var branch = timeline with { Branch = Branches().Append(timeline).Max(name => name.Branch) + 1 };
        return Start(branch, applied, after: -1, $"{reason} Starting the timeline {branch}.");
    }

    private bool Restart(TimelineName timeline, BackupPoint applied, long after)
    {
        CoveragePoints.BackupGap.Hit();
        return Start(
            timeline, applied, after,
            $"The backup in {archive.Location} cannot be continued from this node's log. It has a gap until a new base copy is complete.");
    }

    /// <param name="after">Where the log of the timeline ends; -1 if it has none.</param>
    private bool Start(TimelineName timeline, BackupPoint applied, long after, string? warning)
    {
        link = null;
        if (context.Role.IsStandIn)
            throw new IOException($"The writer of the backup has stalled, and this node cannot continue its log in {archive.Location}.");
        if (context.Agreement.Starting is { IsPinned: true } starting && starting.Index > after && !MayBeRestored(timeline)
            && PointOf(starting) is { } point)
        {
            starting.BegunAtMillis = point.TimeMillis;
            Put(timeline, new LogObject(point, Count: 0, IsStart: true), new LogContent(UnknownLink, [], point.Revision));
        }
        else if (context.ReadLog(applied.Index, applied.Index) is [var entry])
        {
            Put(timeline, new LogObject(applied, Count: 0, IsStart: true), new LogContent(LogContent.HashOf(entry), [], applied.Revision));
        }
        else
        {
            return false;
        }

        context.Agreement.Began(timeline.Branch);
        if (warning is not null)
            Warn(warning);
        return true;
    }

    /// <summary>The state of a restored cluster has the time of its source, but its timeline must begin after that of the source.</summary>
    private bool MayBeRestored(TimelineName timeline) =>
        context.Agreement.State is null && archive.Timelines() is { Count: > 0 } all && all.All(name => name.Cluster != timeline.Cluster);

    /// <summary>Null if the log after the state is gone.</summary>
    private BackupPoint? PointOf(StartingState starting)
    {
        if (context.ReadLog(starting.Index + 1, long.MaxValue) is not { } entries)
            return null;
        var timeMillis = starting.TimeMillis > 0
            ? starting.TimeMillis
            : (entries.Select(entry => LogContent.TimeOf(entry)).FirstOrDefault(time => time > 1) ?? context.Clock.WallMillis) - 1;
        return new BackupPoint(starting.Index, starting.Revision, timeMillis);
    }

    /// <summary>False if it must take over again.</summary>
    private bool Ship(bool isLast)
    {
        var (timeline, before, applied) = (shipped.Timeline!, shipped.Head!.Value, context.Applied());
        for (var head = before; head.End.Index < applied.Index; head = shipped.Head!.Value)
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
            Put(timeline, new LogObject(end, entries.Count), new LogContent(link!.Value, entries, revision));
        }

        quietRounds = shipped.Head == before ? quietRounds + 1 : 0;
        if (shipped.Head is { Count: > 0 } newest && (isLast || quietRounds >= QuietRoundsBeforeMarker))
            Mark(timeline, applied with { TimeMillis = newest.End.TimeMillis });
        else if (!isLast && shipped.Head is { Count: 0 } && context.Clock.NowMillis >= nextMarkerMillis)
            MarkIdle(timeline, applied);
        Completed(applied);
        return true;
    }

    /// <summary>Records that nothing was written until now, which a node that is cut off would not know.</summary>
    private void MarkIdle(TimelineName timeline, BackupPoint applied)
    {
        context.CatchUp();
        if (context.Applied().Index == applied.Index)
            Mark(timeline, applied);
    }

    private void Mark(TimelineName timeline, BackupPoint at) => Put(timeline, new LogObject(at, Count: 0), new LogContent(link!.Value, [], at.Revision));

    private void Put(TimelineName timeline, LogObject name, LogContent log)
    {
        content.Clear();
        log.Write(content);
        var stored = name with { SizeBytes = archive[timeline].Put(name.Name, content.Written) };
        link = log.Link;
        Reached(timeline, stored);
        context.Agreement.Progressed();
        confirmedMillis = context.Clock.NowMillis;
        shipped = shipped with { Cost = shipped.Cost + stored.Cost };
        nextMarkerMillis = context.Clock.NowMillis + context.IntervalMillis(Survey.MarkerIntervalMax);
        followedMillis = context.Clock.NowMillis;
    }

    private void Reached(TimelineName timeline, LogObject head)
    {
        Retain(head.End.Index);
        context.Agreement.FindsNothing = false;
        var ageMillis = Math.Max(0, context.Clock.WallMillis - head.End.TimeMillis);
        if (head.Name != shipped.Head?.Name || timeline != shipped.Timeline)
            shipped = shipped with { Timeline = timeline, Head = head, CompleteAtMillis = Math.Max(shipped.CompleteAtMillis, context.Clock.NowMillis - ageMillis) };
    }

    private void Forget(BackupPoint applied)
    {
        Retain(applied.Index);
        context.Agreement.FindsNothing = context.Agreement.IsEstablished;
        shipped = shipped with { Timeline = null, Head = null };
    }

    /// <summary>The last uploaded entry stays too, for the comparison in a takeover.</summary>
    private void Retain(long uploaded)
    {
        var first = context.Agreement.Starting is { IsPinned: true } starting ? Math.Min(uploaded, starting.Index) : uploaded;
        context.Replica.Replication.RetainForBackup(new LogIndex((ulong)Math.Max(0, first - 1)));
    }

    private void Completed(BackupPoint applied)
    {
        if (shipped.Head?.End.Index >= applied.Index)
            shipped = shipped with { CompleteAtMillis = context.Clock.NowMillis - Math.Max(0, context.Clock.WallMillis - applied.TimeMillis) };
    }

    private void Warn(string message) => context.Log(new NodeEvent(NodeEventLevel.Warning, message));
}

/// <summary>How far the log in the destination reaches, as far as this node knows.</summary>
internal sealed record ShippedLog
{
    public TimelineName? Timeline { get; init; }

    /// <summary>The object that ends last; null: none is known.</summary>
    public LogObject? Head { get; init; }

    /// <summary>It has all that was applied at this time of the node's monotonic clock.</summary>
    public long CompleteAtMillis { get; init; } = long.MinValue;

    /// <summary>The last term in which this node has taken over.</summary>
    public ulong Term { get; init; }

    /// <summary>How often it has, also after failures. Until then, anything may have happened to the timeline.</summary>
    public int Takeovers { get; init; }

    /// <summary>The last takeover wrote a start marker, so the log needs a new base copy.</summary>
    public bool HasBegunAnew { get; init; }

    /// <summary>The <see cref="LogObject.Cost"/> of all that this node has uploaded.</summary>
    public long Cost { get; init; }
}
