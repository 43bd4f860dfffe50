using Lutra.Raft.Coverage;
using Lutra.Raft.Elections;
using Lutra.Raft.Log;
using Lutra.Raft.Membership;
using Lutra.Raft.Quorum;
using Lutra.Raft.Reads;
using Lutra.Raft.Replication;

namespace Lutra.Raft.Roles;

/// <summary>
/// The leader of a term: appends entries and replicates them to all other nodes (Raft paper, sections 5.3, 5.4, 6 and 8).
/// </summary>
internal sealed class Leader : Role
{
    private const int SmallCommandBytes = 4096;

    /// <summary>A learner has caught up if it lacks at most this many entries (pitfall M10).</summary>
    public const int CaughtUpEntriesMax = 1024;

    private readonly RaftLog log;
    private readonly RaftOptions options;
    private readonly Followers followers;
    private readonly Partners partners;
    private readonly Replicator replicator;
    private readonly ReadConfirmer reads;

    private LeadershipTransfer? transfer;
    private LogIndex firstOfTerm;
    private long uncommittedBytes;
    private int ticksSinceHeartbeat;

    public Leader(RaftState state)
        : base(state)
    {
        log = state.Log;
        options = state.Options;
        followers = new Followers(state.Id);
        partners = new Partners(state, followers);
        replicator = new Replicator(state, partners);
        reads = new ReadConfirmer(state, followers, partners);
    }

    public override RoleName Name => RoleName.Leader;

    public override NodeId? KnownLeader => RaftState.Id;

    /// <summary>Leads until it has not heard a quorum for an election timeout.</summary>
    public override bool HearsLeader => true;

    public bool IsTransferring => transfer is not null;

    /// <summary>Whether an entry of its own term is committed. Only then does it know which entries are (pitfalls R01, M01).</summary>
    public bool HasCommittedInTerm => RaftState.Commit >= firstOfTerm;

    /// <summary>The first entry of the term allows everything before it to be committed (pitfall L02).</summary>
    public void Begin()
    {
        CountUncommitted();
        UpdateFollowers();
        firstOfTerm = Append(EntryKind.Empty, default).Index;
    }

    public override void Tick()
    {
        var now = RaftState.NowTick;
        if (now - followers.QuorumHeardTick(now) >= options.ElectionTicks)
        {
            // Check-quorum (pitfall E11).
            CoveragePoints.CheckQuorumStepsDown.Hit();
            StepDown();
            return;
        }

        if (transfer?.IsOver(now, options.ElectionTicks) == true)
        {
            CoveragePoints.TransferAbandoned.Hit();
            EndTransfer();
            if (RaftState.Role != this)
                return;
        }

        partners.Tick();
        var isHeartbeatDue = ++ticksSinceHeartbeat >= options.HeartbeatTicks;
        if (isHeartbeatDue)
            ticksSinceHeartbeat = 0;
        foreach (var follower in followers.All)
        {
            replicator.Tick(follower, reads.Round);
            if (isHeartbeatDue)
                follower.OnHeartbeatInterval();
        }
    }

    public override LogIndex FirstNeeded()
    {
        var first = base.FirstNeeded();
        foreach (var follower in followers.All)
        {
            if (follower.Matched < first && follower.IsLive(RaftState))
                first = follower.Matched.Next;
        }

        return first;
    }

    public override ProposeResult Propose(ReadOnlyMemory<byte> command)
    {
        if (transfer is not null)
        {
            CoveragePoints.ProposalRefusedDuringTransfer.Hit();
            return Refuse(ProposeOutcome.Transferring);
        }
        if (command.Length > options.EntryBytesMax)
            return Refuse(ProposeOutcome.TooLarge);

        // Large commands leave an eighth of the limit to small ones.
        var bytesMax = options.UncommittedBytesMax - (command.Length > SmallCommandBytes ? options.UncommittedBytesMax / 8 : 0);
        if (uncommittedBytes > 0 && uncommittedBytes + Entry.OverheadBytes + command.Length > bytesMax)
        {
            CoveragePoints.ProposalOverloaded.Hit();
            return Refuse(ProposeOutcome.Overloaded);
        }
        return new ProposeResult(ProposeOutcome.Appended, Append(EntryKind.Command, command), RaftState.Id);
    }

    /// <summary>
    /// Allows one change at a time, including inherited ones, and none before an entry of this term is committed (pitfalls M01, M02).
    /// </summary>
    public override ProposeResult ProposeConfiguration(IReadOnlyList<Member> target, bool isProbe)
    {
        var current = RaftState.Configuration;
        if (transfer is not null)
            return Refuse(ProposeOutcome.Transferring);
        if (!HasCommittedInTerm || RaftState.Configurations.ActiveIndex > RaftState.Commit || current.IsJoint)
        {
            CoveragePoints.ConfigurationChangePending.Hit();
            return Refuse(ProposeOutcome.ConfigurationPending);
        }
        if (ConfigurationChange.FindProblem(current, target, IsCaughtUp, IsLive) is { } reason)
            return Refuse(ProposeOutcome.ConfigurationInvalid, reason);
        var next = ConfigurationChange.FirstStep(current, new Configuration(target, []));
        if (ConfigurationRules.FindProblem(next.Members, next.OutgoingVoters) is { } broken)
            return Refuse(ProposeOutcome.ConfigurationInvalid, broken);
        var position = isProbe ? Append(EntryKind.Empty, default) : AppendConfiguration(next);
        return new ProposeResult(ProposeOutcome.Appended, position, RaftState.Id);
    }

    public override void RequestRead(ulong read) => reads.Add(new WaitingRead(RaftState.Id, read), HasCommittedInTerm);

    public override bool TransferLeadership(NodeId? target)
    {
        if (transfer is not null)
            return false;
        target ??= LeadershipTransfer.BestTarget(RaftState.Configuration, followers.All, RaftState.NowTick - options.ElectionTicks);
        if (target is not { } chosen || !RaftState.Configuration.Voters.Contains(chosen) || followers.Find(chosen) is null)
            return false;
        transfer = new LeadershipTransfer(chosen, RaftState.NowTick);
        ContinueTransfer();
        return true;
    }

    public override void GiveUpLeadership() => StepDown();

    /// <summary>Everything in flight to a dead process is lost, so it is probed once it is back.</summary>
    public override void OnPeerDied(NodeId peer)
    {
        if (followers.Find(peer) is { State: ProgressState.Replicate } follower)
            follower.BecomeProbe();
        if (transfer?.Target == peer)
            EndTransfer();
    }

    public override void OnLogPersisted() => AdvanceCommit();

    public override void OnSnapshotInstalled(LogPosition position)
    {
        CountUncommitted();
        ContinueChange();
    }

    public override void OnEntriesFetched(NodeId follower, LogIndex first, IReadOnlyList<Entry> entries)
    {
        if (followers.Find(follower) is { } progress)
            replicator.OnFetched(progress, first, entries, reads.Round);
    }

    public override void OnSnapshotStarted(NodeId follower, LogPosition position, Configuration configuration)
    {
        if (followers.Find(follower) is not { } progress)
            return;
        Invariant.Holds(position.Index <= RaftState.Commit, "A snapshot must contain only committed entries.");
        if (position.Index < log.Start.Index)
        {
            CoveragePoints.SnapshotOvertakenByCut.Hit();
            // The log was cut beyond this state, so the entries after it are no longer available.
            OnSnapshotFailed(follower);
            return;
        }

        progress.SnapshotStarted(position.Index, RaftState.NowTick);
        RaftState.Send(new SnapshotOffer(RaftState.Id, follower, RaftState.Term, position, configuration));
    }

    public override void OnSnapshotFailed(NodeId follower)
    {
        if (followers.Find(follower) is not { State: ProgressState.Snapshot } progress)
            return;
        progress.BecomeProbe();
        progress.Pause();
    }

    public override void Flush()
    {
        reads.StartRound(HasCommittedInTerm);
        foreach (var follower in followers.All)
            replicator.Send(follower, reads.Round);
    }

    public override void Leave() => reads.RefuseAll();

    public override IReadOnlyList<FollowerStatus> DescribeFollowers()
    {
        var described = new List<FollowerStatus>(followers.All.Count);
        foreach (var follower in followers.All)
            described.Add(new FollowerStatus(follower.Node, follower.Matched, follower.Next, follower.State.ToString(), IsLive(follower.Node)));
        return described;
    }

    /// <summary>Two leaders in one term are impossible (pitfall E15), so this throws.</summary>
    protected override void OnLeaderMessage(Message message) => RaftState.RecordLeader(message.From);

    protected override void OnAppendAccepted(AppendAccepted accepted)
    {
        if (RecordReply(accepted, accepted.Round) is not { } follower)
            return;
        if (follower.Accepted(accepted.Matched))
            AdvanceCommit();
        if (RaftState.Role == this)
            ContinueTransfer();
    }

    /// <summary>Goes back to the last place where the two logs may be equal, a whole term at a time (pitfall L08).</summary>
    protected override void OnAppendRejected(AppendRejected rejected)
    {
        if (RecordReply(rejected, rejected.Round) is not { } follower)
            return;
        follower.Rejected(rejected.Previous, ConflictSearch.Next(log.Terms, rejected.Previous, rejected.Hint));
    }

    protected override void OnHeartbeatReply(HeartbeatReply reply)
    {
        if (reply.Durable is { } durable && reply.Round <= reads.Round && followers.Find(reply.From) is { } follower)
            follower.Reported = (durable, reply.Round);
        RecordReply(reply, reply.Round);
    }

    protected override void OnReadIndexRequest(ReadIndexRequest request) =>
        reads.Add(new WaitingRead(request.From, request.Read), HasCommittedInTerm);

    private Progress? RecordReply(Message message, ulong round)
    {
        if (followers.Find(message.From) is not { } follower)
            return null;
        // Followers of releases before 0.9.0 return the round of a message from an earlier term (pitfall R02).
        CoveragePoints.RoundOfEarlierLeadership.HitIf(round > reads.Round);
        follower.Heard(RaftState.NowTick, round <= reads.Round ? round : 0);
        reads.AnswerConfirmed();
        return follower;
    }

    /// <summary>
    /// Commits what a quorum has, but only if that includes an entry of its own term (Raft paper, section 5.4.2; pitfall L01).
    /// </summary>
    private void AdvanceCommit()
    {
        var index = followers.QuorumMatched(log.Durable);
        if (index <= RaftState.Commit)
            return;
        if (log.TermAt(index) != RaftState.Term)
        {
            CoveragePoints.MajorityOfOlderTermNotCounted.Hit();
            return;
        }

        for (var committed = RaftState.Commit.Next; committed <= index; committed = committed.Next)
            uncommittedBytes -= log[committed].SizeBytes;
        partners.FindSlow();
        RaftState.CommitTo(index);
        reads.AnswerConfirmed();
        ContinueChange();
    }

    /// <summary>
    /// Once the configuration is committed: ends the joint phase (pitfall M04), or transfers leadership if this leader is no longer a voter
    /// (pitfall M07). A running transfer comes first, because it needs an unchanged log.
    /// </summary>
    private void ContinueChange()
    {
        if (!HasCommittedInTerm || RaftState.Configurations.ActiveIndex > RaftState.Commit || transfer is not null)
            return;
        if (RaftState.Configuration.IsJoint)
        {
            CoveragePoints.JointLeft.Hit();
            AppendConfiguration(ConfigurationChange.LeaveJoint(RaftState.Configuration));
        }
        else if (!RaftState.Configuration.Voters.Contains(RaftState.Id) && !TransferLeadership(null))
            StepDown();
    }

    private void ContinueTransfer()
    {
        if (transfer is not { IsSent: false } under || followers.Find(under.Target) is not { } target || target.Matched != log.Last.Index)
            return;
        CoveragePoints.TransferSent.Hit();
        under.Sent(RaftState.NowTick);
        Flush();
        RaftState.Send(new TimeoutNow(RaftState.Id, under.Target, RaftState.Term, log.Last.Index));
        if (IsRemoved)
            StepDown();
    }

    private void EndTransfer()
    {
        transfer = null;
        if (IsRemoved)
            StepDown();
        else
            ContinueChange();
    }

    /// <summary>Whether a configuration in which this node is not a voter is committed.</summary>
    private bool IsRemoved => RaftState.Configurations.ActiveIndex <= RaftState.Commit && !RaftState.Configuration.IsVoter(RaftState.Id);

    private void StepDown() => RaftState.BecomeFollower(RaftState.Term, leader: null);

    private LogPosition Append(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        var entry = new Entry(log.Last.Index.Next, RaftState.Term, kind, payload);
        RaftState.Append(entry);
        uncommittedBytes += entry.SizeBytes;
        return entry.Position;
    }

    private LogPosition AppendConfiguration(Configuration configuration)
    {
        var position = Append(EntryKind.Configuration, configuration.Encode());
        UpdateFollowers();
        return position;
    }

    private void UpdateFollowers() => followers.Reconfigure(RaftState.Configuration, CreateProgress);

    private Progress CreateProgress(NodeId node) =>
        new(node, log.Last.Index.Next, new InflightWindow(options.InflightAppendsMax, options.InflightBytesMax), RaftState.NowTick);

    private bool IsLive(NodeId node) => node == RaftState.Id || followers.Find(node)?.IsLive(RaftState) == true;

    private bool IsCaughtUp(NodeId node) =>
        followers.Find(node) is { State: ProgressState.Replicate } follower
        && IsLive(node)
        && log.Last.Index.Value - follower.Matched.Value <= CaughtUpEntriesMax;

    private void CountUncommitted()
    {
        uncommittedBytes = 0;
        for (var index = RaftState.Commit.Next; index <= log.Last.Index; index = index.Next)
            uncommittedBytes += log[index].SizeBytes;
    }

    private ProposeResult Refuse(ProposeOutcome outcome, string? reason = null) => new(outcome, default, RaftState.Id, reason);
}
