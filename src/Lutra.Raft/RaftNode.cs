using Lutra.Raft.Log;
using Lutra.Raft.Roles;

namespace Lutra.Raft;

/// <summary>
/// The consensus core of one replica. It turns inputs into <see cref="Output"/> and does nothing else. Not thread-safe. The same inputs and
/// the same seed give the same output. Invalid messages are ignored. If peers or the disk contradict committed entries, it throws <see
/// cref="InvariantBrokenException"/>, and the node must stop.
/// </summary>
public sealed class RaftNode
{
    private readonly RaftState state;

    /// <param name="random">The source of the election timeouts. Each node needs its own stream.</param>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    /// <exception cref="InvariantBrokenException">The recovered data contradict each other.</exception>
    /// <exception cref="FormatException">A recovered configuration entry is invalid.</exception>
    public RaftNode(NodeId id, RaftOptions options, Recovered recovered, Random random)
    {
        options.Validate();
        Invariant.Holds(id.Value != 0, "A node's id is never 0.");
        state = new RaftState(id, options, recovered, random);
    }

    /// <summary>
    /// Whether messages to and from a peer carry <see cref="AppendRequest.Offer"/> and <see cref="HeartbeatReply.Durable"/>; by default
    /// never. With three voters, such a follower commits and reads in one round trip instead of two. Its read index may then be an entry
    /// that is never committed: while the index is above <see cref="Commit"/>, request another now and then, and use the lower one.
    /// </summary>
    public Func<NodeId, bool> SupportsOffers
    {
        get => state.SupportsOffers;
        init => state.SupportsOffers = value;
    }

    public NodeId Id => state.Id;

    public Term Term => state.Term;

    public RoleName Role => state.Role.Name;

    /// <summary>The current leader, as far as this node knows.</summary>
    public NodeId? Leader => state.Role.KnownLeader;

    /// <summary>The number of elections that this node has started, without pre-votes.</summary>
    public long Campaigns => state.Campaigns;

    /// <summary>The last committed index, as far as this node knows.</summary>
    public LogIndex Commit => state.Commit;

    /// <summary>The last durable index of this node's log.</summary>
    public LogIndex Durable => state.Log.Durable;

    /// <summary>The end of the log, durable or not.</summary>
    public LogPosition Last => state.Log.Last;

    /// <summary>Whether this node is transferring its leadership.</summary>
    public bool IsTransferring => state.Role is Leader { IsTransferring: true };

    /// <summary>
    /// Whether this node leads and has committed an entry of its own term, so that reads and changes of members are possible.
    /// </summary>
    public bool CommittedInTerm => state.Role is Leader { HasCommittedInTerm: true };

    /// <summary>The configuration in force. The same object until it changes.</summary>
    public Configuration Configuration => state.Configuration;

    /// <summary>The index of its entry, committed or not, or of the state that contained it.</summary>
    public LogIndex ConfigurationIndex => state.Configurations.ActiveIndex;

    /// <summary>
    /// The newest configuration that this node knows to be committed, with the index of its entry or of the state that contained it. The
    /// index may be above <see cref="Commit"/>, because a configuration in the log proves that the one before it was committed.
    /// </summary>
    public (LogIndex Index, Configuration Configuration) CommittedConfiguration => state.Configurations.Committed;

    /// <summary>
    /// Whether <paramref name="node"/>, which is not a member now, was one after <paramref name="index"/>. Also true if this process has
    /// not seen the log from there on.
    /// </summary>
    public bool MayHaveBeenMemberSince(NodeId node, LogIndex index) => state.Configurations.MayHaveBeenMemberSince(node, index);

    /// <summary>Whether this process has seen the node as a member, now or before, except in truncated entries.</summary>
    public bool WasSeenAsMember(NodeId node) => state.Configurations.WasSeenAsMember(node);

    /// <summary>The log of this core, for tests and checks.</summary>
    internal RaftLog Log => state.Log;

    /// <summary>The complete state, copied at each call. What a loop needs often has its own property.</summary>
    public RaftStatus Status
    {
        get
        {
            return new RaftStatus(
                state.Id,
                state.Role.Name,
                state.Term,
                state.Vote,
                state.Role.KnownLeader,
                state.Log.Last,
                state.Commit,
                state.Log.Applied,
                state.Configuration,
                state.Configurations.ActiveIndex,
                IsTransferring,
                CommittedInTerm,
                state.Role.DescribeFollowers());
        }
    }

    /// <summary>The term of an entry; null if the log does not reach it, or no longer has it.</summary>
    public Term? TermAt(LogIndex index) => state.Log.TermAt(index);

    /// <summary>The size of the entries after an index; null if some are not in memory. Entries that are not applied always are.</summary>
    public long? BytesAfter(LogIndex index) => index.Next < Log.FirstInMemory ? null : Log.SizeOf(index.Next, Last.Index);

    /// <summary>Becomes a follower in <paramref name="term"/>, as if a peer had reported it. Ignored unless it is a later term.</summary>
    public void AdvanceTerm(Term term)
    {
        if (term > state.Term)
            state.BecomeFollower(term, leader: null);
    }

    /// <summary>One tick has passed.</summary>
    public void Tick() => state.Tick();

    /// <summary>
    /// Handles a message of a peer. Messages of nodes outside of the configuration follow Raft's own rules.
    /// </summary>
    public void Receive(Message message) => state.Receive(message);

    /// <summary>Appends a command if this node leads.</summary>
    public ProposeResult Propose(ReadOnlyMemory<byte> command) => state.Role.Propose(command);

    /// <summary>
    /// Changes the members by joint consensus. The leader appends the joint configuration, and the final one by itself once that is
    /// committed. <paramref name="target"/> is the final set of members, without <see cref="MemberRole.Leaving"/>. A change that keeps the
    /// voters, such as of addresses, learners or a learner's node, needs no joint phase. New voters must be learners that have caught up,
    /// and a majority of the final voters must be reachable.
    /// </summary>
    public ProposeResult ProposeConfiguration(IReadOnlyList<Member> target) => state.Role.ProposeConfiguration(target, isProbe: false);

    /// <summary>
    /// Checks <paramref name="target"/> as <see cref="ProposeConfiguration"/> does, but appends an empty entry instead. A follower that
    /// matches this entry has proved that it was reachable, caught up and able to write after the call.
    /// </summary>
    public ProposeResult ProbeConfiguration(IReadOnlyList<Member> target) => state.Role.ProposeConfiguration(target, isProbe: true);

    /// <summary>
    /// Requests a read index. <paramref name="read"/> must be unique for this node's lifetime. The result is in <see cref="Output.Reads"/>.
    /// </summary>
    public void RequestRead(ulong read) => state.Role.RequestRead(read);

    /// <summary>
    /// Transfers leadership to <paramref name="target"/>, or to the voter with the longest log if null. False if this node does not lead,
    /// the target is itself or not a voter, or a transfer is in progress.
    /// </summary>
    public bool TransferLeadership(NodeId? target) => state.Role.TransferLeadership(target);

    /// <summary>
    /// Gives up leadership without a successor, for a driver whose disk does not respond. Waiting reads are refused. Does
    /// nothing on other nodes.
    /// </summary>
    public void GiveUpLeadership() => state.Role.GiveUpLeadership();

    /// <summary>
    /// Starts an election at the next tick, as if the election timeout had passed. For a voter that is alone in its configuration, or whose
    /// driver knows that there is no leader. Ignored on leaders and non-voters, and if a leader is heard before that tick.
    /// </summary>
    public void Campaign() => state.CampaignRequested = state.Role is not Roles.Leader && state.MayCampaign;

    /// <summary>
    /// The connection to <paramref name="peer"/> was closed and a new one refused, so its process has ended. If it led, this node starts an
    /// election at once, and no longer ignores the vote requests of others.
    /// </summary>
    public void PeerDied(NodeId peer) => state.Role.OnPeerDied(peer);

    /// <summary>The hard state of an earlier output is durable.</summary>
    public void HardStatePersisted(HardState hardState) => state.HardStatePersisted(hardState);

    /// <summary>The log is durable up to this position. Ignored if the log no longer has that position.</summary>
    public void LogPersisted(LogPosition upTo) => state.LogPersisted(upTo);

    /// <summary>The state machine has applied everything up to <paramref name="upTo"/>.</summary>
    public void Applied(LogIndex upTo) => state.Applied(upTo);

    /// <summary>
    /// Another member knows that everything up to this position is committed. Ignored on a leader, and if the log does not have the position.
    /// </summary>
    public void CommittedElsewhere(LogPosition position) => state.CommittedElsewhere(position);

    /// <summary>The entries requested by <see cref="EntriesWanted"/>; empty if the log no longer has them.</summary>
    public void EntriesFetched(NodeId follower, LogIndex first, IReadOnlyList<Entry> entries) =>
        state.Role.OnEntriesFetched(follower, first, entries);

    /// <summary>The log on disk was cut and now starts after <paramref name="start"/>.</summary>
    public void LogCut(LogPosition start) => state.Log.CutTo(start);

    /// <summary>The driver sends a state at <paramref name="position"/> to <paramref name="follower"/>. Sends the offer.</summary>
    public void SnapshotStarted(NodeId follower, LogPosition position, Configuration configuration) =>
        state.Role.OnSnapshotStarted(follower, position, configuration);

    /// <summary>The stream to <paramref name="follower"/> failed, so the follower is probed again.</summary>
    public void SnapshotFailed(NodeId follower) => state.Role.OnSnapshotFailed(follower);

    /// <summary>
    /// The offered state is durable. The log keeps the entries after <paramref name="position"/> if it has that position; otherwise it is
    /// emptied. The driver does the same to the log on disk.
    /// </summary>
    public void SnapshotInstalled(LogPosition position, Configuration configuration) => state.SnapshotInstalled(position, configuration);

    /// <summary>
    /// The driver's tasks since the last call. Call it after every batch of inputs until the result is empty. A returned output belongs to
    /// the driver, and the core never changes or reuses it unless it is empty.
    /// </summary>
    public Output TakeOutput() => state.TakeOutput();
}
