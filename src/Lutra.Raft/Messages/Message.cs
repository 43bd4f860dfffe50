namespace Lutra.Raft;

/// <summary>All messages between the consensus cores of two nodes. The peer protocol encodes them.</summary>
public closed record Message(NodeId From, NodeId To, Term Term);

/// <summary>
/// Asks whether the receiver would vote for this node in <see cref="Message.Term"/>, its next term. Changes nothing on the receiver.
/// </summary>
public sealed record PreVoteRequest(NodeId From, NodeId To, Term Term, LogPosition LastEntry) : Message(From, To, Term);

/// <summary>If granted, it has the term of the request; otherwise the receiver's own term.</summary>
public sealed record PreVoteReply(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

/// <summary>
/// Asks for a vote. <see cref="Transfer"/>: the old leader asked for this election, so voters do not wait for their own timeout.
/// </summary>
public sealed record VoteRequest(NodeId From, NodeId To, Term Term, LogPosition LastEntry, bool Transfer) : Message(From, To, Term);

public sealed record VoteReply(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

/// <summary>
/// Entries that follow <see cref="Previous"/>; without entries a probe, or a new commit index. <see cref="Round"/> is the leader's latest
/// confirmation round, which the reply repeats.
/// </summary>
public sealed record AppendRequest(
    NodeId From, NodeId To, Term Term, LogPosition Previous, ReadOnlyMemory<Entry> Entries, LogIndex Commit, ulong Round)
    : Message(From, To, Term)
{
    /// <summary>
    /// The receiver may commit up to here as soon as it has the entries on disk: the leader has them, and the two are a quorum. Zero
    /// unless <see cref="RaftNode.SupportsOffers"/> is set.
    /// </summary>
    public LogIndex Offer { get; init; }
}

/// <summary>The follower has the log up to <see cref="Matched"/> on disk, equal to the leader's.</summary>
public sealed record AppendAccepted(NodeId From, NodeId To, Term Term, LogIndex Matched, ulong Round) : Message(From, To, Term);

/// <summary>
/// The follower does not have <see cref="Previous"/>. <see cref="Hint"/> tells where to look next: its last entry if its log is too short,
/// or else the conflicting term with its first index.
/// </summary>
public sealed record AppendRejected(NodeId From, NodeId To, Term Term, LogIndex Previous, LogPosition Hint, ulong Round)
    : Message(From, To, Term);

/// <summary>
/// The heartbeat of a leader. <see cref="Commit"/> is never higher than what the receiver is known to have.
/// </summary>
public sealed record Heartbeat(NodeId From, NodeId To, Term Term, LogIndex Commit, ulong Round) : Message(From, To, Term);

public sealed record HeartbeatReply(NodeId From, NodeId To, Term Term, ulong Round) : Message(From, To, Term)
{
    /// <summary>
    /// The end of the sender's durable log, beyond which it cannot have committed an <see cref="AppendRequest.Offer"/>. Null unless
    /// <see cref="RaftNode.SupportsOffers"/> is set.
    /// </summary>
    public LogIndex? Durable { get; init; }
}

/// <summary>
/// The log does not reach back to where the receiver is, so the driver sends the state at <see cref="Position"/> separately. The receiver
/// replies with <see cref="AppendAccepted"/> once the state is durable, or at once if it does not need it.
/// </summary>
public sealed record SnapshotOffer(NodeId From, NodeId To, Term Term, LogPosition Position, Configuration Configuration)
    : Message(From, To, Term);

/// <summary>
/// Tells the receiver to start an election now. Ignored unless it is in this term and its last entry is <see cref="LastIndex"/>.
/// </summary>
public sealed record TimeoutNow(NodeId From, NodeId To, Term Term, LogIndex LastIndex) : Message(From, To, Term);

/// <summary>A follower requests a read index for its own read <see cref="Read"/>.</summary>
public sealed record ReadIndexRequest(NodeId From, NodeId To, Term Term, ulong Read) : Message(From, To, Term);

/// <summary>The read index; null: refused, the follower must ask again.</summary>
public sealed record ReadIndexReply(NodeId From, NodeId To, Term Term, ulong Read, LogIndex? Index) : Message(From, To, Term);
