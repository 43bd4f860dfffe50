using Lutra.Keyspace.Model;
using Lutra.Keyspace.Store;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Tracks how old the revisions and the last compaction are. The ages are saved for the next start and sent to other members, which may
/// have started with an empty directory. They grow only on the monotonic clock, so they are never too high. Loop only, unless noted.
/// </summary>
internal sealed class HistoryAges : IDisposable
{
    private const long RecentCompactionMillis = 2 * 3_600_000;
    private const long SaveEveryMillis = 60_000;

    private readonly ReplicaContext context;
    private readonly KeyspaceStore keyspace;
    private readonly HistoryLimits given;
    private readonly bool isMarked;
    private readonly RevisionTimeline? timeline;

    // The samples of a long retention are too far apart for the few minutes that the size limit must keep.
    private readonly RevisionTimeline? recent;
    private (long Revision, long AtMillis) compaction;
    private long nextSaveMillis;
    private long expiredRevision;
    private long protectedRevision;
    private long diskBytes;
    private volatile HistoryLimits withDefaults;

    public HistoryAges(ReplicaContext context, KeyspaceStore keyspace)
    {
        (this.context, this.keyspace) = (context, keyspace);
        given = HistoryLimits.Of(context.Options);
        isMarked = HistoryLimits.IsMarked(context.Identity.Cluster);
        diskBytes = context.Node.Files.Room.TotalBytes;
        withDefaults = HistoryLimits.WithDefaults(context.Options, diskBytes);
        timeline = withDefaults.Age is { } period ? new RevisionTimeline(period) : null;
        recent = withDefaults.Bytes > 0 ? new RevisionTimeline(context.Options.Tuning.HistoryMinimum) : null;
        if (context.Node.HistoryFile?.Load(context.Identity.Cluster) is { } saved)
            Merge(saved);
    }

    /// <summary>The limits in force. Thread-safe.</summary>
    public HistoryLimits Limits => HasDefaults ? withDefaults : given;

    /// <summary>The revision of one retention period ago; 0 if it is unknown. Thread-safe.</summary>
    public long ExpiredRevision => Limits.Age is null ? 0 : Volatile.Read(ref expiredRevision);

    /// <summary>The size limit keeps the history from this revision on; 0 if it is unknown. Thread-safe.</summary>
    public long ProtectedRevision => Volatile.Read(ref protectedRevision);

    public bool WasCompactedRecently => compaction.Revision > 0 && NowMillis - compaction.AtMillis < RecentCompactionMillis;

    private long NowMillis => context.Node.Clock.NowMillis;

    // A standby has the history of its source.
    private bool HasDefaults => keyspace.FeatureLevel >= KeyspaceLimits.HistoryFeatureLevel
        ? keyspace.HasDefaultLimits && keyspace.Following is not { IsReadOnly: true }
        : isMarked && keyspace.Following is null;

    /// <param name="diskTotalBytes">It changes when the volume is resized.</param>
    public void Tick(long diskTotalBytes)
    {
        if (diskTotalBytes != diskBytes)
            (diskBytes, withDefaults) = (diskTotalBytes, HistoryLimits.WithDefaults(context.Options, diskTotalBytes));

        // A follower may discard its copy, and then its revisions begin anew. So their ages count from the takeover.
        var isFollower = keyspace.Following is { IsReadOnly: true };
        if (keyspace.CompactRevision.Value > compaction.Revision || (isFollower && keyspace.CompactRevision.Value < compaction.Revision))
            compaction = (keyspace.CompactRevision.Value, NowMillis);
        Volatile.Write(ref expiredRevision, timeline?.Advance(NowMillis, keyspace.Revision.Value) ?? 0);
        Volatile.Write(ref protectedRevision, recent?.Advance(NowMillis, keyspace.Revision.Value) ?? 0);
        if (isFollower)
        {
            timeline?.Clear();
            recent?.Clear();
        }

        if (NowMillis < nextSaveMillis)
            return;
        nextSaveMillis = NowMillis + SaveEveryMillis;
        Save();
    }

    public void SendTo(NodeId peer)
    {
        if (context.Peers.HelloOf(peer) is not null && ToFrame() is { } ages)
            context.Peers.Send(peer, ages);
    }

    public void Merge(HistoryAgesFrame ages)
    {
        timeline?.Prepend(NowMillis, ages.Revisions);
        recent?.Prepend(NowMillis, ages.Revisions);
        var (revision, atMillis) = (ages.Compaction.Revision, NowMillis - Math.Min(ages.Compaction.AgeMillis, RecentCompactionMillis));
        if (revision > compaction.Revision || (revision == compaction.Revision && atMillis < compaction.AtMillis))
            compaction = (revision, atMillis);
    }

    public void Dispose()
    {
        Save();
        context.Node.HistoryFile?.Flush();
    }

    private void Save()
    {
        if (ToFrame() is { } ages)
            context.Node.HistoryFile?.Save(context.Identity.Cluster, ages);
    }

    private HistoryAgesFrame? ToFrame()
    {
        if (timeline is null && recent is null && compaction.Revision == 0)
            return null;
        var nowMillis = NowMillis;
        RevisionAge[] ages = [.. timeline?.AgesAt(nowMillis) ?? [], .. recent?.AgesAt(nowMillis) ?? []];
        return new(new(compaction.Revision, nowMillis - compaction.AtMillis), [.. ages.OrderByDescending(age => age.AgeMillis)]);
    }
}
