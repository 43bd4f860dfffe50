using Lutra.Raft.Coverage;
using Lutra.Raft.Driver;
using Lutra.Raft.Elections;
using Lutra.Raft.Log;
using Lutra.Raft.Membership;
using Lutra.Raft.Messages;
using Lutra.Raft.Quorum;
using Lutra.Raft.Replication;
using Lutra.Raft.Roles;

namespace Lutra.Raft;

/// <summary>
/// The state of a node in every role, and the transitions between roles. Only these change the role, the term, the vote and the commit
/// index.
/// </summary>
internal sealed class RaftState
{
    private readonly Outbox outbox;
    private readonly Output emptyOutput = new();

    public RaftState(NodeId id, RaftOptions options, Recovered recovered, Random random)
    {
        Id = id;
        Options = options;
        Term = recovered.HardState.Term;
        Vote = recovered.HardState.Vote;
        outbox = new Outbox(recovered.HardState);
        Log = new RaftLog(recovered, options.WindowBytes);
        Invariant.Holds(Log.Last.Term <= Term, "The durable term is at least that of the last entry.");
        Commit = recovered.Applied.Index;
        Configurations = new ConfigurationHistory(Commit, recovered.Configuration);
        foreach (var entry in recovered.Tail)
            RecordConfiguration(entry);
        Timer = new ElectionTimer(options.ElectionTicks, random);
        Role = CreateFollowingRole(new ReplicationReceiver(this, leader: null));
    }

    public NodeId Id { get; }

    public RaftOptions Options { get; }

    public RaftLog Log { get; }

    public ConfigurationHistory Configurations { get; }

    public ElectionTimer Timer { get; }

    /// <summary>The output of the next <see cref="TakeOutput"/>.</summary>
    public Output Output { get; private set; } = new();

    public Role Role { get; private set; }

    public Term Term { get; private set; }

    public NodeId? Vote { get; private set; }

    public LogIndex Commit { get; private set; }

    /// <summary>The leader of this term. There is never another one (pitfall E15).</summary>
    public NodeId? LeaderOfTerm { get; private set; }

    /// <summary>The number of ticks since the start.</summary>
    public long NowTick { get; private set; }

    /// <summary>The number of elections that this node has started.</summary>
    public long Campaigns { get; private set; }

    public bool CampaignRequested { get; set; }

    /// <inheritdoc cref="RaftNode.SupportsOffers"/>
    public Func<NodeId, bool> SupportsOffers { get; set; } = _ => false;

    public Configuration Configuration => Configurations.Active;

    /// <summary>Whether this node is a voter in any configuration that may be in force elsewhere (pitfall M08).</summary>
    public bool MayCampaign => Configurations.MayBeVoter(Id);

    /// <summary>Whether the term and the vote are on disk. No message leaves this node until they are.</summary>
    public bool HardStateIsDurable => outbox.Durable.Covers(new HardState(Term, Vote));

    /// <summary>Whether this node's vote for itself in this term is durable (pitfall E02).</summary>
    public bool OwnVoteIsDurable => Vote == Id && HardStateIsDurable;

    public void Tick()
    {
        NowTick++;
        Role.Tick();
    }

    public void Receive(Message message)
    {
        if (!MessageRules.IsValid(message, Id))
        {
            CoveragePoints.InvalidMessage.Hit();
            return;
        }
        if (message.Term > Term ? TermRules.AcceptsHigherTerm(this, message) : !TermRules.RejectsStaleTerm(this, message))
            Role.Receive(message);
    }

    public void Send(Message message) => outbox.Send(message, Output.MessagesToSend);

    /// <summary>Leaves the current role. <paramref name="leader"/> leads <paramref name="term"/>, if known.</summary>
    public void BecomeFollower(Term term, NodeId? leader)
    {
        Invariant.Holds(term >= Term, "Terms must not decrease.");
        Role.Leave();
        if (term > Term)
            EnterTerm(term, vote: null);
        if (Role is Leader)
        {
            CoveragePoints.LeaderBecomesFollower.Hit();
            Timer.Redraw();
        }
        if (leader is { } known)
            RecordLeader(known);
        Role = CreateFollowingRole(new ReplicationReceiver(this, leader));
    }

    /// <summary>Asks whether an election would succeed, before it disturbs other nodes (Raft thesis, section 9.6).</summary>
    public void BecomePreCandidate(bool isFirstAttempt)
    {
        Invariant.Holds(MayCampaign, "Only a voter campaigns.");
        Invariant.Holds(Role is not Leader, "A leader does not campaign.");
        Role.Leave();
        Timer.Redraw();
        CampaignRequested = false;
        var candidate = new PreCandidate(this, isFirstAttempt);
        Role = candidate;
        candidate.Begin();
    }

    /// <summary>Enters a new term and votes for itself. <paramref name="transfer"/>: the leader asked for it.</summary>
    public void BecomeCandidate(bool transfer)
    {
        Invariant.Holds(MayCampaign, "Only a voter campaigns.");
        Invariant.Holds(Role is PreCandidate || transfer, "A campaign follows a pre-vote, unless the leader asked for it.");
        Role.Leave();
        Timer.Redraw();
        CampaignRequested = false;
        EnterTerm(Term.Next, vote: Id);
        Campaigns++;
        var candidate = new Candidate(this, transfer);
        Role = candidate;
        candidate.Begin();
    }

    public void BecomeLeader(VoteTally votes)
    {
        Invariant.Holds(Role is Candidate, "Only a candidate becomes leader.");
        Invariant.Holds(votes.IsWon(Configuration), "Only a quorum makes a leader.");
        Invariant.Holds(OwnVoteIsDurable, "A candidate votes for itself, durably.");
        Role.Leave();
        RecordLeader(Id);
        var leader = new Leader(this);
        Role = leader;
        leader.Begin();
    }

    /// <summary>
    /// Adjusts the role after a change of the configuration: a possible voter becomes a follower, and any other node a learner, of the same
    /// leader.
    /// </summary>
    public void UpdateVoterRole(ReplicationReceiver receiver)
    {
        if (Role is FollowingRole && Role is Follower != MayCampaign)
        {
            CoveragePoints.FollowerBecomesLearnerOrBack.Hit();
            Role = CreateFollowingRole(receiver);
        }
    }

    /// <summary>Votes for <paramref name="candidate"/> in this term.</summary>
    public void GrantVote(NodeId candidate)
    {
        Invariant.Holds(Vote is null || Vote == candidate, "A node must vote at most once per term.");
        Vote = candidate;
        outbox.Change(new HardState(Term, Vote));
        Timer.Reset();
    }

    /// <summary>Records that <paramref name="leader"/> leads this term.</summary>
    public void RecordLeader(NodeId leader)
    {
        if (LeaderOfTerm is { } known && known != leader)
            throw new InvariantBrokenException($"Two leaders in term {Term}: {known} and {leader}.");
        LeaderOfTerm = leader;
    }

    public void Append(in Entry entry)
    {
        Log.Append(entry);
        RecordConfiguration(entry);
    }

    public InvariantBrokenException CommittedEntryContradicted(LogIndex index) => new(
        $"The leader of term {Term} contradicts entry {index}, but everything up to {Commit} is committed here. "
        + "A majority has lost data, for example by starting from older copies of its directories. "
        + "To keep that cluster, replace this member. To keep this node's writes instead, recover from its directory.")
    { IsCommittedEntryContradicted = true };

    /// <summary>Another leader's log differs from <paramref name="first"/> on.</summary>
    public void TruncateFrom(LogIndex first)
    {
        if (first <= Commit)
            throw CommittedEntryContradicted(first);

        CoveragePoints.LogTruncated.Hit();
        Log.TruncateFrom(first);
        CoveragePoints.ConfigurationRolledBack.HitIf(Configurations.TruncateFrom(first));
    }

    public void CommitTo(LogIndex index)
    {
        Invariant.Holds(index <= Log.Last.Index, "The commit index must not exceed the last log index.");
        if (index <= Commit)
            return;
        Commit = index;
        Configurations.Commit(index);
    }

    /// <summary>Equal positions mean equal logs up to there (log matching), so what is committed in one is committed in the other.</summary>
    public void CommittedElsewhere(LogPosition position)
    {
        if (Role is Leader || position.Index <= Commit || position.Index > Log.Last.Index || Log.TermAt(position.Index) != position.Term)
            return;
        CommitTo(position.Index);
        // This may have committed the node's own demotion or removal.
        if (!MayCampaign && Role is not Learner)
            BecomeFollower(Term, Role.KnownLeader);
    }

    public void HardStatePersisted(HardState hardState)
    {
        outbox.Persisted(hardState, Output.MessagesToSend);
        Role.OnHardStatePersisted();
    }

    public void LogPersisted(LogPosition upTo)
    {
        if (Log.Persisted(upTo))
            Role.OnLogPersisted();
    }

    public void Applied(LogIndex upTo)
    {
        Invariant.Holds(upTo <= Log.Released, "Only entries released for applying can be reported as applied.");
        if (upTo > Log.Applied)
            Log.MarkApplied(upTo, Role.FirstNeeded());
    }

    public void SnapshotInstalled(LogPosition position, Configuration configuration)
    {
        if (position.Index <= Log.Applied)
        {
            CoveragePoints.SnapshotAlreadyApplied.Hit();
            return;
        }
        var keepsSuffix = Log.Holds(position);
        Invariant.Holds(keepsSuffix || position.Index > Commit, "A snapshot must not conflict with committed entries.");
        Invariant.Holds(keepsSuffix || Role is not Leader, "A leader holds everything that is committed.");
        CoveragePoints.SnapshotInstalledOverLongerLog.HitIf(Log.Last.Index > position.Index && !keepsSuffix);
        CoveragePoints.SnapshotInstalledBelowKeptSuffix.HitIf(keepsSuffix);
        CoveragePoints.SnapshotInstalledOverShorterLog.HitIf(Log.Last.Index < position.Index);
        Log.InstallSnapshot(position);
        Configurations.InstallSnapshot(position.Index, configuration, keepsSuffix);
        CommitTo(position.Index);
        Role.OnSnapshotInstalled(position);
    }

    public Output TakeOutput()
    {
        Role.Flush();
        Output.HardState = outbox.TakeChanged();
        Log.TakeUnwritten(Output.EntriesToPersist);
        Log.TakeCommitted(Commit, Options.AppliesBeforeDurable, Output.EntriesToApply);
        if (Output.IsEmpty)
            return emptyOutput;
        var taken = Output;
        Output = new Output();
        return taken;
    }

    private void EnterTerm(Term term, NodeId? vote)
    {
        Term = term;
        Vote = vote;
        LeaderOfTerm = null;
        outbox.Change(new HardState(term, vote));
    }

    private Role CreateFollowingRole(ReplicationReceiver receiver) => MayCampaign ? new Follower(this, receiver) : new Learner(this, receiver);

    private void RecordConfiguration(in Entry entry)
    {
        if (entry.Kind == EntryKind.Configuration)
            Configurations.Append(entry.Index, Configuration.Decode(entry.Payload.Span));
    }
}
