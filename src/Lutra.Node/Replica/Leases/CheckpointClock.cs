using Lutra.Keyspace.Reads;
using Lutra.Node.Model;
using Lutra.Raft;

namespace Lutra.Node.Replica.Leases;

/// <summary>
/// Counts checkpointed leases down on every member, so that a new leader continues where the last one stopped. That is safe because such a
/// lease is only renewed through the log. Time without a leader does not count, since nothing can be renewed then. Loop only.
/// </summary>
internal sealed class CheckpointClock(RaftNode raft, NodeClock clock, int tickMillis)
{
    // Time for renewals that were waiting for a leader to reach the new one.
    private const int RemainingTicksMin = 2;

    private readonly Dictionary<long, long> dueAt = [];
    private long elapsedMillis;
    private long lastTickMillis = clock.NowMillis;
    private (Term Term, long SinceMillis) leadership;

    /// <summary>How long the previous leader led, as far as this process saw it.</summary>
    public long PreviousTermMillis { get; private set; }

    /// <summary>Called at least once a tick.</summary>
    public void Advance()
    {
        var nowMillis = clock.NowMillis;
        // Nothing is known about the leader while this process was paused.
        var passedMillis = Math.Min(nowMillis - lastTickMillis, tickMillis);
        lastTickMillis = nowMillis;
        if (raft.Leader is null)
            return;
        if (raft.Term != leadership.Term)
            (PreviousTermMillis, leadership) = (elapsedMillis - leadership.SinceMillis, (raft.Term, elapsedMillis));
        elapsedMillis += passedMillis;
    }

    public void Applied(in LeaseChange change)
    {
        // The next tick also counts time from before this change.
        if (change.Now is { RemainingSeconds: > 0 and var seconds })
            dueAt[change.Lease] = Math.Min(dueAt.GetValueOrDefault(change.Lease, long.MaxValue), elapsedMillis + tickMillis + (seconds * 1000));
        else
            dueAt.Remove(change.Lease);
    }

    /// <summary>Entries were skipped, and may have renewed any lease.</summary>
    public void Clear() => dueAt.Clear();

    public long RemainingMillisOf(in GrantedLease lease)
    {
        if (lease.RemainingSeconds == 0)
            return lease.TtlSeconds * 1000;
        var counted = dueAt.GetValueOrDefault(lease.Lease, long.MaxValue) - elapsedMillis;
        return Math.Max(Math.Min(lease.RemainingSeconds * 1000, counted), (long)RemainingTicksMin * tickMillis);
    }
}
