using Lutra.Raft.Coverage;
using Lutra.Raft.Reads;

namespace Lutra.Raft.Replication;

/// <summary>
/// How a follower or learner handles its leader's messages in one term. A confirmation covers only what is on this node's disk, and waits
/// for it.
/// </summary>
internal sealed class ReplicationReceiver(RaftState state, NodeId? leader)
{
    private readonly ForwardedReads reads = new(state.Options.PendingReadsMax);
    private long heardAtTick = state.NowTick;

    // The last index that a message of this leader has proved to equal its log.
    private LogIndex verified;
    private LogIndex offered;
    private ulong round;
    private bool acceptancePending;
    private (LogIndex Matched, ulong Round)? lastAcceptance;

    public NodeId? Leader { get; private set; } = leader;

    public bool HearsLeader => Leader is not null && state.NowTick - heardAtTick < state.Options.ElectionTicks;

    /// <summary>
    /// The log equals the leader's up to here. If the last entry is of the current term, this is the whole log, because only this leader
    /// can have created it (log matching). That also holds after a restart.
    /// </summary>
    private LogIndex VerifiedUpTo => state.Log.Last.Term == state.Term ? state.Log.Last.Index : verified;

    public void Tick() => reads.RefuseBefore(state.NowTick - state.Options.ElectionTicks, state.Output.Reads);

    public void OnLeaderMessage(Message message)
    {
        state.RecordLeader(message.From);
        if (Leader != message.From)
            ForgetLeader();
        Leader = message.From;
        heardAtTick = state.NowTick;
        switch (message)
        {
            case AppendRequest request: OnAppend(request); break;
            case Heartbeat heartbeat: OnHeartbeat(heartbeat); break;
            case SnapshotOffer offer: OnSnapshotOffer(offer); break;
            default: throw new InvariantBrokenException($"{message.GetType().Name} is not for a follower.");
        }
    }

    /// <summary>The leader is gone or the term has changed. Its requests get no reply.</summary>
    public void ForgetLeader()
    {
        Leader = null;
        reads.RefuseAll(state.Output.Reads);
    }

    public void RequestRead(ulong read)
    {
        if (Leader is null || !reads.TryAdd(read))
        {
            CoveragePoints.ReadWithoutLeader.Hit();
            state.Output.Reads.Add(new ReadAnswer(read, null));
        }
    }

    public void OnReadIndexReply(ReadIndexReply reply)
    {
        if (reply.From == Leader)
            reads.Answer(reply.Read, reply.Index, state.Output.Reads);
    }

    public void OnLogPersisted()
    {
        CommitOffer();
        if (acceptancePending)
            Accept();
    }

    public void OnSnapshotInstalled(LogPosition position)
    {
        if (verified < position.Index)
            verified = position.Index;
        if (Leader is not null)
            Accept();
    }

    public void Flush()
    {
        if (Leader is { } known && reads.Ask(state.NowTick) is { } number)
            state.Send(new ReadIndexRequest(state.Id, known, state.Term, number));
    }

    private void OnAppend(AppendRequest request)
    {
        round = request.Round;
        if (!HoldsPrevious(request))
        {
            Reject(request);
            return;
        }

        AppendNew(request.Entries.Span);
        var last = new LogIndex(request.Previous.Index.Value + (ulong)request.Entries.Length);
        if (verified < last)
            verified = last;
        var commitBefore = state.Commit;
        CommitTo(request.Commit);
        if (offered < request.Offer)
            offered = request.Offer;
        CommitOffer();

        // A message that only advances the commit index needs no second acceptance. If the first was lost, the leader probes again.
        if (request.Entries.IsEmpty && state.Commit > commitBefore && lastAcceptance == (verified, round))
            CoveragePoints.CommitNotAcknowledged.Hit();
        else
            AcceptWhenDurable(last);
    }

    private void OnHeartbeat(Heartbeat heartbeat)
    {
        CommitTo(heartbeat.Commit);
        var durable = state.SupportsOffers(heartbeat.From) ? state.Log.Durable : (LogIndex?)null;
        state.Send(new HeartbeatReply(state.Id, heartbeat.From, state.Term, heartbeat.Round) { Durable = durable });
    }

    /// <summary>A state with nothing new is confirmed at once. If the log has its position, everything up to there is committed.</summary>
    private void OnSnapshotOffer(SnapshotOffer offer)
    {
        var position = offer.Position;
        if (position.Index > state.Commit && !state.Log.Holds(position))
        {
            CoveragePoints.SnapshotOfferAccepted.Hit();
            state.Output.SnapshotToInstall = offer;
            return;
        }

        CoveragePoints.SnapshotOfferNotNeeded.Hit();
        if (verified < position.Index)
            verified = position.Index;
        CommitTo(position.Index);
        AcceptWhenDurable(position.Index);
    }

    /// <summary>Everything up to the commit index equals the leader's log, even if this node has already cut it (pitfall L07).</summary>
    private bool HoldsPrevious(AppendRequest request) =>
        request.Previous.Index < state.Log.Start.Index || state.Log.Holds(request.Previous);

    /// <summary>
    /// Skips entries that this node has, truncates only at a real difference (an old or reordered append must not shorten the log, pitfall
    /// L05), and appends the rest.
    /// </summary>
    private void AppendNew(ReadOnlySpan<Entry> entries)
    {
        for (var i = 0; i < entries.Length; i++)
        {
            ref readonly var entry = ref entries[i];
            if (entry.Index <= state.Log.Start.Index || state.Log.Holds(entry.Position))
            {
                CoveragePoints.AppendedAlready.Hit();
                continue;
            }
            if (entry.Index <= state.Log.Last.Index)
                state.TruncateFrom(entry.Index);
            for (; i < entries.Length; i++)
                state.Append(entries[i]);
        }
    }

    private void Reject(AppendRequest request)
    {
        var previous = request.Previous.Index;
        if (previous <= state.Commit)
            throw state.CommittedEntryContradicted(previous);

        CoveragePoints.AppendRejectedForGap.HitIf(previous > state.Log.Last.Index);
        CoveragePoints.AppendRejectedForConflict.HitIf(previous <= state.Log.Last.Index);
        var hint = ConflictSearch.Hint(state.Log.Terms, previous, state.Commit);
        state.Send(new AppendRejected(state.Id, request.From, state.Term, previous, hint, request.Round));
    }

    /// <summary>Never higher than what was proved to equal the leader's log (pitfall L03).</summary>
    private void CommitTo(LogIndex commit)
    {
        var bound = VerifiedUpTo;
        CoveragePoints.CommitLimitedToVerifiedLog.HitIf(commit > bound);
        state.CommitTo(commit < bound ? commit : bound);
    }

    /// <summary>What the leader has offered is on a quorum of disks as soon as it is on this one.</summary>
    private void CommitOffer()
    {
        var index = offered < state.Log.Durable ? offered : state.Log.Durable;
        CoveragePoints.OfferCommitted.HitIf(index > state.Commit);
        CommitTo(index);
    }

    private void AcceptWhenDurable(LogIndex last)
    {
        if (last <= state.Log.Durable)
            Accept();
        else
        {
            CoveragePoints.AcceptanceWaitsForDisk.Hit();
            acceptancePending = true;
        }
    }

    private void Accept()
    {
        if (Leader is not { } known)
            return;
        var durable = state.Log.Durable;
        acceptancePending = verified > durable;
        var matched = acceptancePending ? durable : verified;
        lastAcceptance = (matched, round);
        state.Send(new AppendAccepted(state.Id, known, state.Term, matched, round));
    }
}
