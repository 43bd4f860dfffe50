using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// The messages of the Raft core. Except for those of <see cref="AppendCodec"/>, each begins with its term, which these fields follow.
/// PreVoteRequest: last position. VoteRequest: the same, then u8 transfer. PreVoteReply and VoteReply: u8 granted. TimeoutNow: last index.
/// AppendAccepted: matched, round. AppendRejected: previous index, hint position, round. Heartbeat: commit index, round. HeartbeatReply:
/// round, and in its second kind the durable index. SnapshotOffer: position, configuration as bytes. ReadIndexRequest: read.
/// ReadIndexReply: read, u8 confirmed, and if it is 1 the index. Varints unless noted.
/// </summary>
internal static class RaftCodec
{
    public static FrameKind Write(ByteWriter writer, Message message)
    {
        if (message is AppendRequest append)
            return AppendCodec.Write(writer, append);
        writer.Term(message.Term);
        switch (message)
        {
            case AppendAccepted accepted:
                writer.Index(accepted.Matched);
                writer.Varint(accepted.Round);
                return FrameKind.AppendAccepted;
            case AppendRejected rejected:
                writer.Index(rejected.Previous);
                writer.Position(rejected.Hint);
                writer.Varint(rejected.Round);
                return FrameKind.AppendRejected;
            case Heartbeat heartbeat:
                writer.Index(heartbeat.Commit);
                writer.Varint(heartbeat.Round);
                return FrameKind.Heartbeat;
            case HeartbeatReply reply:
                writer.Varint(reply.Round);
                if (reply.Durable is { } durable)
                    writer.Index(durable);
                return reply.Durable is null ? FrameKind.HeartbeatReply : FrameKind.HeartbeatReplyWithDurable;
            case ReadIndexRequest request:
                writer.Varint(request.Read);
                return FrameKind.ReadIndexRequest;
            case ReadIndexReply reply:
                writer.Varint(reply.Read);
                writer.Flag(reply.Index is not null);
                if (reply.Index is { } index)
                    writer.Index(index);
                return FrameKind.ReadIndexReply;
            case PreVoteRequest request:
                writer.Position(request.LastEntry);
                return FrameKind.PreVoteRequest;
            case PreVoteReply reply:
                writer.Flag(reply.Granted);
                return FrameKind.PreVoteReply;
            case VoteRequest request:
                writer.Position(request.LastEntry);
                writer.Flag(request.Transfer);
                return FrameKind.VoteRequest;
            case VoteReply reply:
                writer.Flag(reply.Granted);
                return FrameKind.VoteReply;
            case TimeoutNow now:
                writer.Index(now.LastIndex);
                return FrameKind.TimeoutNow;
            case SnapshotOffer offer:
                writer.Position(offer.Position);
                writer.Configuration(offer.Configuration);
                return FrameKind.SnapshotOffer;
            default:
                throw new System.Diagnostics.UnreachableException($"No encoding for {message}.");
        }
    }

    public static Message Read(FrameKind kind, ref ByteReader reader, NodeId from, NodeId to)
    {
        if (kind is FrameKind.AppendRequest or FrameKind.AppendWithOffer)
            return AppendCodec.ReadRequest(ref reader, from, to, hasOffer: kind == FrameKind.AppendWithOffer);
        var term = reader.Term();
        return kind switch
        {
            FrameKind.AppendAccepted => new AppendAccepted(from, to, term, Matched: reader.Index(), Round: reader.Varint()),
            FrameKind.AppendRejected =>
                new AppendRejected(from, to, term, Previous: reader.Index(), Hint: reader.Position(), Round: reader.Varint()),
            FrameKind.Heartbeat => new Heartbeat(from, to, term, Commit: reader.Index(), Round: reader.Varint()),
            FrameKind.HeartbeatReply => new HeartbeatReply(from, to, term, Round: reader.Varint()),
            FrameKind.HeartbeatReplyWithDurable => new HeartbeatReply(from, to, term, Round: reader.Varint()) { Durable = reader.Index() },
            FrameKind.ReadIndexRequest => new ReadIndexRequest(from, to, term, Read: reader.Varint()),
            FrameKind.ReadIndexReply =>
                new ReadIndexReply(from, to, term, Read: reader.Varint(), Index: reader.Flag() ? reader.Index() : null),
            FrameKind.PreVoteRequest => new PreVoteRequest(from, to, term, LastEntry: reader.Position()),
            FrameKind.PreVoteReply => new PreVoteReply(from, to, term, Granted: reader.Flag()),
            FrameKind.VoteRequest => new VoteRequest(from, to, term, LastEntry: reader.Position(), Transfer: reader.Flag()),
            FrameKind.VoteReply => new VoteReply(from, to, term, Granted: reader.Flag()),
            FrameKind.TimeoutNow => new TimeoutNow(from, to, term, LastIndex: reader.Index()),
            FrameKind.SnapshotOffer => new SnapshotOffer(from, to, term, reader.Position(), reader.Configuration()),
            _ => throw new System.Diagnostics.UnreachableException($"{kind} is not a message of the Raft core."),
        };
    }
}
