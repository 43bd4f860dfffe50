using Lutra.Raft.Coverage;

namespace Lutra.Raft.Replication;

internal enum ProgressState
{
    /// <summary>It is unknown where the follower's log equals the leader's. Probes with one append at a time.</summary>
    Probe,

    /// <summary>The common position is known. Appends are sent without waiting for replies.</summary>
    Replicate,

    /// <summary>The follower is behind the start of the log, so it needs the whole state.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one follower, and how replies change it (pitfalls L04, L08, L09, S06).</summary>
internal sealed class Progress(NodeId node, LogIndex next, InflightWindow inflight, long nowTick)
{
    // An append was confirmed since the last heartbeat.
    private bool advanced;

    public NodeId Node { get; } = node;

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The last index that is durable on the follower and known to equal the leader's. Never decreases.</summary>
    public LogIndex Matched { get; private set; }

    // Invariant: Matched < Next. The entries in between are in flight.

    /// <summary>The next index to send.</summary>
    public LogIndex Next { get; private set; } = next;

    /// <summary>The highest index that was mentioned to the follower in this term. It cannot have matched more (pitfall L04).</summary>
    public LogIndex HighestSent { get; private set; }

    public InflightWindow Inflight { get; } = inflight;

    /// <summary>The highest commit index or offer that was sent to this follower and that it could adopt.</summary>
    public LogIndex CommitSent { get; set; }

    /// <summary>The highest <see cref="AppendRequest.Offer"/> that was made to it.</summary>
    public LogIndex Offered { get; set; }

    /// <summary>The commit index in the latest append.</summary>
    public LogIndex CommitAnnounced { get; set; }

    /// <summary>Its disk counts as slow until this index is committed.</summary>
    public LogIndex SlowUntil { get; set; }

    /// <summary>The end of its durable log when it answered the heartbeat of this round.</summary>
    public (LogIndex Durable, ulong Round) Reported { get; set; }

    /// <summary>The latest confirmation round that it has answered.</summary>
    public ulong ConfirmedRound { get; private set; }

    /// <summary>When it was last heard, initially the start of the leadership.</summary>
    public long LastHeardTick { get; private set; } = nowTick;

    /// <summary>A heartbeat must be sent with the next output.</summary>
    public bool HeartbeatDue { get; set; }

    /// <summary>An empty append must be sent with the next output, to ask how far the follower is.</summary>
    public bool ProbeDue { get; set; }

    /// <summary>Nothing is sent until the follower replies or the next heartbeat is due.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The current probe was sent before without a reply. A repeated probe has no entries.</summary>
    public bool IsRetry { get; private set; }

    /// <summary>The first entry of a batch that the driver is reading from disk for this follower.</summary>
    public LogIndex? Fetching { get; private set; }

    /// <summary>The index of the state that is being sent; 0 before the driver has started.</summary>
    public LogIndex SnapshotIndex { get; private set; }

    /// <summary>The start of the current <see cref="ProgressState.Snapshot"/> or <see cref="Fetching"/>.</summary>
    public long WaitingSinceTick { get; private set; }

    /// <summary>Whether it was heard within the last election timeout.</summary>
    public bool IsLive(RaftState state) => state.NowTick - LastHeardTick < state.Options.ElectionTicks;

    public void Heard(long nowTick, ulong round)
    {
        LastHeardTick = nowTick;
        if (ConfirmedRound < round)
            ConfirmedRound = round;
    }

    /// <summary>An append that ends with <paramref name="last"/> was sent, or an empty one that probes it.</summary>
    public void Sent(LogIndex last, int entriesBytes)
    {
        if (HighestSent < last)
            HighestSent = last;
        if (State == ProgressState.Probe)
        {
            IsPaused = true;
            IsRetry = true;
        }
        else if (State == ProgressState.Replicate && last >= Next)
        {
            Inflight.Add(last, entriesBytes);
            Next = last.Next;
        }
    }

    /// <summary>The follower has everything up to <paramref name="matched"/>. Returns whether that is more than was known.</summary>
    public bool Accepted(LogIndex matched)
    {
        if (HighestSent < matched)
        {
            CoveragePoints.AcceptanceBeyondHighestSent.Hit();
            matched = HighestSent;
        }
        if (matched < Matched)
        {
            CoveragePoints.StaleAcceptance.Hit();
            return false;
        }
        var more = matched > Matched;
        var found = State switch
        {
            ProgressState.Probe => matched >= Next.Previous,
            ProgressState.Snapshot => more && matched >= SnapshotIndex,
            _ => false,
        };
        Matched = matched;
        advanced = true;
        Inflight.FreeUpTo(matched);
        if (Next <= matched)
            Next = matched.Next;
        if (found)
            BecomeReplicate();
        return more;
    }

    /// <summary>
    /// The follower does not have <paramref name="previous"/>, so the leader tries <paramref name="next"/>. Outdated replies change nothing
    /// (pitfall L09).
    /// </summary>
    public void Rejected(LogIndex previous, LogIndex next)
    {
        var open = State switch
        {
            ProgressState.Probe => previous == Next.Previous,
            ProgressState.Replicate => previous > Matched && previous <= HighestSent,
            _ => false,
        };
        if (!open)
        {
            CoveragePoints.StaleRejection.Hit();
            return;
        }
        BecomeProbe();
        Next = next > Matched ? next : Matched.Next;
    }

    public void BecomeProbe()
    {
        State = ProgressState.Probe;
        Next = Matched.Next;
        StopWaiting();
    }

    public void BecomeSnapshot(long nowTick)
    {
        State = ProgressState.Snapshot;
        StopWaiting();
        WaitingSinceTick = nowTick;
    }

    /// <summary>A state at <paramref name="index"/> is being sent.</summary>
    public void SnapshotStarted(LogIndex index, long nowTick)
    {
        BecomeSnapshot(nowTick);
        SnapshotIndex = index;
        if (HighestSent < index)
            HighestSent = index;
    }

    /// <summary>Waits for the next heartbeat before the next attempt.</summary>
    public void Pause() => IsPaused = true;

    /// <summary>A heartbeat is due. Repeats the probe for unanswered appends.</summary>
    public void OnHeartbeatInterval()
    {
        HeartbeatDue = true;
        IsPaused = false;
        ProbeDue = State == ProgressState.Replicate && !advanced && Matched < Next.Previous;
        CoveragePoints.UnansweredAppendProbed.HitIf(ProbeDue);
        advanced = false;
    }

    public void StartFetch(LogIndex first, long nowTick)
    {
        Fetching = first;
        WaitingSinceTick = nowTick;
    }

    public void EndFetch() => Fetching = null;

    private void BecomeReplicate()
    {
        State = ProgressState.Replicate;
        Next = Matched.Next;
        StopWaiting();
    }

    private void StopWaiting()
    {
        IsPaused = false;
        IsRetry = false;
        Fetching = null;
        SnapshotIndex = LogIndex.Zero;
        Inflight.Clear();
        if (CommitSent > Matched)
            CommitSent = Matched;
    }
}
