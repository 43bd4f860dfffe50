using Lutra.Raft.Coverage;

namespace Lutra.Raft.Roles;

/// <summary>
/// The behaviour of a node in one role. The defaults are for a node that neither leads nor follows. A role is never used again after it was
/// left.
/// </summary>
internal abstract class Role(RaftState state)
{
    protected RaftState RaftState { get; } = state;

    public abstract RoleName Name { get; }

    /// <summary>The current leader, as far as this node knows.</summary>
    public virtual NodeId? KnownLeader => null;

    /// <summary>Whether a leader was heard within the shortest election timeout. Then vote requests are ignored (pitfall E09).</summary>
    public virtual bool HearsLeader => false;

    public abstract void Tick();

    /// <summary>The first entry that a live follower of this node may lack.</summary>
    public virtual LogIndex FirstNeeded() => RaftState.Log.Last.Index.Next;

    /// <summary>Handles a message of this term, or a vote request for a later one.</summary>
    public void Receive(Message message)
    {
        switch (message)
        {
            case PreVoteRequest request: OnPreVoteRequest(request); break;
            case PreVoteReply reply: OnPreVoteReply(reply); break;
            case VoteRequest request: OnVoteRequest(request); break;
            case VoteReply reply: OnVoteReply(reply); break;
            case AppendRequest or Heartbeat or SnapshotOffer: OnLeaderMessage(message); break;
            case AppendAccepted accepted: OnAppendAccepted(accepted); break;
            case AppendRejected rejected: OnAppendRejected(rejected); break;
            case HeartbeatReply reply: OnHeartbeatReply(reply); break;
            case TimeoutNow timeout: OnTimeoutNow(timeout); break;
            case ReadIndexRequest request: OnReadIndexRequest(request); break;
            case ReadIndexReply reply: OnReadIndexReply(reply); break;
            default: throw new InvariantBrokenException($"Unexpected message type {message.GetType().Name}.");
        }
    }

    public virtual ProposeResult Propose(ReadOnlyMemory<byte> command) => new(ProposeOutcome.NotLeader, default, KnownLeader);

    public virtual ProposeResult ProposeConfiguration(IReadOnlyList<Member> target, bool isProbe) =>
        new(ProposeOutcome.NotLeader, default, KnownLeader);

    public virtual void RequestRead(ulong read) => RaftState.Output.Reads.Add(new ReadAnswer(read, null));

    public virtual bool TransferLeadership(NodeId? target) => false;

    public virtual void GiveUpLeadership()
    {
    }

    public virtual void OnPeerDied(NodeId peer)
    {
    }

    public virtual void OnHardStatePersisted()
    {
    }

    public virtual void OnLogPersisted()
    {
    }

    public virtual void OnSnapshotInstalled(LogPosition position)
    {
    }

    public virtual void OnEntriesFetched(NodeId follower, LogIndex first, IReadOnlyList<Entry> entries)
    {
    }

    public virtual void OnSnapshotStarted(NodeId follower, LogPosition position, Configuration configuration)
    {
    }

    public virtual void OnSnapshotFailed(NodeId follower)
    {
    }

    /// <summary>Called before an output is returned, to send what was gathered.</summary>
    public virtual void Flush()
    {
    }

    /// <summary>Called when the node leaves this role. Refuses everything that waits for it.</summary>
    public virtual void Leave()
    {
    }

    /// <summary>What the leader knows of its followers; empty on other nodes.</summary>
    public virtual IReadOnlyList<FollowerStatus> DescribeFollowers() => [];

    /// <summary>
    /// Considers requests of every sender, because a node outside of the known configuration may have the newest log (pitfalls M08, M09).
    /// </summary>
    protected virtual void OnPreVoteRequest(PreVoteRequest request)
    {
        if (HearsLeader)
        {
            CoveragePoints.PreVoteIgnoredWhileLeaderIsHeard.Hit();
            return;
        }
        CoveragePoints.PreVoteRefusedForItsLog.HitIf(!request.LastEntry.IsAtLeastAsCompleteAs(RaftState.Log.Last));
        ReplyToPreVote(request, WouldVoteFor(request));
    }

    protected bool WouldVoteFor(PreVoteRequest request)
    {
        var voteIsFree = request.Term > RaftState.Term || RaftState.Vote is null || RaftState.Vote == request.From;
        return voteIsFree && request.LastEntry.IsAtLeastAsCompleteAs(RaftState.Log.Last);
    }

    /// <summary>
    /// A granted pre-vote has the requested term. A refusal has this node's term, so that an outdated candidate catches up (pitfall E06).
    /// </summary>
    protected void ReplyToPreVote(PreVoteRequest request, bool granted) =>
        RaftState.Send(new PreVoteReply(RaftState.Id, request.From, granted ? request.Term : RaftState.Term, granted));

    /// <summary>
    /// Votes once in each term, for a log that is at least as up to date. A repeated request gets the same reply (pitfall E04).
    /// </summary>
    protected virtual void OnVoteRequest(VoteRequest request)
    {
        if (HearsLeader && !request.Transfer)
        {
            CoveragePoints.VoteOfSameTermIgnored.Hit();
            return;
        }
        var granted = (RaftState.Vote is null || RaftState.Vote == request.From) && request.LastEntry.IsAtLeastAsCompleteAs(RaftState.Log.Last);
        CoveragePoints.VoteRefused.HitIf(!granted);
        CoveragePoints.VoteGrantedAgain.HitIf(granted && RaftState.Vote is not null);
        if (granted)
            RaftState.GrantVote(request.From);
        RaftState.Send(new VoteReply(RaftState.Id, request.From, RaftState.Term, granted));
    }

    protected virtual void OnPreVoteReply(PreVoteReply reply)
    {
    }

    protected virtual void OnVoteReply(VoteReply reply)
    {
    }

    /// <summary>Another node leads this term, so this one follows it.</summary>
    protected virtual void OnLeaderMessage(Message message)
    {
        RaftState.BecomeFollower(RaftState.Term, message.From);
        RaftState.Role.Receive(message);
    }

    protected virtual void OnAppendAccepted(AppendAccepted accepted)
    {
    }

    protected virtual void OnAppendRejected(AppendRejected rejected)
    {
    }

    protected virtual void OnHeartbeatReply(HeartbeatReply reply)
    {
    }

    protected virtual void OnTimeoutNow(TimeoutNow timeout)
    {
    }

    /// <summary>Only a leader can answer. Other nodes refuse, so that the sender need not wait (pitfall R01).</summary>
    protected virtual void OnReadIndexRequest(ReadIndexRequest request)
    {
        CoveragePoints.ReadRequestedFromNonLeader.Hit();
        RaftState.Send(new ReadIndexReply(RaftState.Id, request.From, RaftState.Term, request.Read, Index: null));
    }

    protected virtual void OnReadIndexReply(ReadIndexReply reply)
    {
    }
}
