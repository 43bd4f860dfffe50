using Lutra.Keyspace.Views;
using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>All frames that nodes exchange after the <see cref="Hello"/>.</summary>
internal closed record PeerFrame;

/// <summary>A message of the Raft core.</summary>
internal sealed record RaftFrame(Message Message) : PeerFrame;

/// <summary>
/// Commands from a follower for the leader to append. Refused by a node that does not lead in <paramref name="Term"/>; never forwarded
/// again. Answered by <see cref="ProposeReplyFrame"/>.
/// </summary>
internal sealed record ProposeFrame(ulong Request, Term Term, IReadOnlyList<ReadOnlyMemory<byte>> Commands) : PeerFrame;

/// <summary>One result for each command of the request, in order.</summary>
internal sealed record ProposeReplyFrame(ulong Request, IReadOnlyList<ForwardResult> Results) : PeerFrame;

/// <summary>Null: appended. Otherwise the command was certainly not appended.</summary>
internal readonly record struct ForwardResult(LutraError? Error, string? Message)
{
    /// <summary>Space is about to return, so the write may be retried. A final refusal for space has a message, in every release.</summary>
    internal static ForwardResult Collecting => new(LutraError.NoSpace, null);
}

/// <summary>Lease requests for the leader. Answered by <see cref="LeaseReplyFrame"/>.</summary>
internal sealed record LeaseFrame(ulong Request, IReadOnlyList<LeaseQuestion> Questions) : PeerFrame
{
    public const int QuestionsMax = 4096;
}

/// <summary>One answer for each question of the request, in order.</summary>
internal sealed record LeaseReplyFrame(ulong Request, IReadOnlyList<LeaseAnswer> Answers) : PeerFrame;

/// <summary>A membership change for the leader. Answered by <see cref="MemberChangeOutcomeFrame"/>.</summary>
/// <param name="IsRepeated">The change was sent before.</param>
internal sealed record MemberChangeFrame(ulong Request, bool IsRepeated, MemberChange Change) : PeerFrame;

internal sealed record MemberChangeOutcomeFrame(ulong Request, MemberChangeOutcome Answer) : PeerFrame;

/// <summary>Whether the sender's disk has space. A full leader hands over to a peer with space.</summary>
internal sealed record RoomFrame(bool HasRoom) : PeerFrame;

/// <summary>A message about creating or joining a cluster.</summary>
internal sealed record FormationFrame(FormationMessage Message) : PeerFrame;

/// <summary>
/// Starts a transfer of the state at <paramref name="Position"/> as table files. Belongs to the core's <see cref="SnapshotOffer"/>.
/// </summary>
internal sealed record TransferBeginFrame(
    ulong Transfer, Term Term, LogPosition Position, Configuration Configuration, IReadOnlyList<TransferFile> Files) : PeerFrame;

/// <summary>Part of one of the files, in order.</summary>
internal sealed record TransferChunkFrame(ulong Transfer, int File, long OffsetBytes, ReadOnlyMemory<byte> Bytes) : PeerFrame;

/// <summary>
/// Requests the data after this position; (number of files, 0) confirms that everything arrived. Also resumes an interrupted transfer.
/// </summary>
internal sealed record TransferWantedFrame(ulong Transfer, int File, long OffsetBytes) : PeerFrame;

/// <summary>Either side aborts the transfer.</summary>
internal sealed record TransferEndedFrame(ulong Transfer, string Reason) : PeerFrame;

/// <summary>
/// Asks for the receiver's state as it is after the log index or later, because the sender's own tables are damaged. Answered by
/// <see cref="TransferBeginFrame"/> with the same number, or not yet.
/// </summary>
/// <param name="Committed">Known to the sender as committed, so that the receiver can commit as much without a leader.</param>
internal sealed record StateWantedFrame(ulong Transfer, LogIndex AtLeast, LogPosition Committed) : PeerFrame
{
    /// <summary>As <see cref="AtLeast"/>: all that is committed when the request arrives. Only a leader knows how much that is.</summary>
    public static readonly LogIndex AllCommitted = new(ulong.MaxValue);
}

/// <summary>
/// The leader asks for the hash of a piece of the keys' history. Answered by <see cref="HashFrame"/>.
/// </summary>
internal sealed record HashWantedFrame(ulong Number, HistoryPiece Piece) : PeerFrame;

/// <summary>Null: the sender cannot tell, for example because it has compacted more.</summary>
internal sealed record HashFrame(ulong Number, UInt128? Hash) : PeerFrame;

/// <summary>
/// The leader says that the hash which it got with this number is not that of the majority: the receiver replaces its data by that of
/// another member.
/// </summary>
/// <param name="Others">Other members whose hash was wrong.</param>
internal sealed record DataDiffersFrame(ulong Number, IReadOnlyList<NodeId> Others) : PeerFrame;

/// <summary>How far a member is behind.</summary>
/// <param name="RequestDelayMillis">Client requests that arrived within this time may still wait for the sender's thread pool.</param>
/// <param name="ApplyDelayMillis">How long committed entries wait to be applied or flushed.</param>
internal sealed record LagFrame(LogIndex Applied, long RequestDelayMillis, long ApplyDelayMillis) : PeerFrame;

/// <summary>How old the history is.</summary>
/// <param name="Compaction">The compacted revision, and the time since that compaction.</param>
/// <param name="Revisions">Oldest first.</param>
internal sealed record HistoryAgesFrame(RevisionAge Compaction, IReadOnlyList<RevisionAge> Revisions) : PeerFrame;

/// <summary>Whether the sender's quota is reached.</summary>
internal sealed record QuotaFrame(bool IsReached) : PeerFrame;

/// <summary>A status report, or the request for one.</summary>
/// <param name="IsForRoot">The report may contain paths and the names of clients.</param>
/// <param name="Json">Null in a request.</param>
internal sealed record ReportFrame(bool IsForRoot, ReadOnlyMemory<byte>? Json) : PeerFrame
{
    public const int JsonBytesMax = 1024 * 1024;
}

/// <summary>What a member has measured recently.</summary>
/// <param name="PauseMillis">How long work waits because the process does not run.</param>
/// <param name="QueueMillis">How long work waits for the thread pool and the loop.</param>
/// <param name="SyncMillis">How long a write to the log takes; null if there were too few.</param>
/// <param name="RoundTrips">To the members that it hears.</param>
internal sealed record LatencyFrame(int PauseMillis, int QueueMillis, int? SyncMillis, IReadOnlyList<RoundTrip> RoundTrips) : PeerFrame
{
    public const int MillisMax = 60_000;

    public int? MillisTo(NodeId peer) => RoundTrips.FirstOrDefault(link => link.Peer == peer)?.Millis;
}

internal sealed record RoundTrip(NodeId Peer, int Millis);

internal readonly record struct RevisionAge(long Revision, long AgeMillis);

internal sealed record TransferFile(ulong Number, long LengthBytes, uint Checksum);
