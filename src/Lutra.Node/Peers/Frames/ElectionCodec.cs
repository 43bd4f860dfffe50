using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// PreVoteRequest: term, last position. VoteRequest: the same, then u8 transfer. PreVoteReply and VoteReply: term, u8 granted. TimeoutNow:
/// term, last index. Varints unless noted.
/// </summary>
internal static class ElectionCodec
{
    public static FrameKind Write(ByteWriter writer, PreVoteRequest request)
    {
        writer.Term(request.Term);
        writer.Position(request.LastEntry);
        return FrameKind.PreVoteRequest;
    }

    public static PreVoteRequest ReadPreVoteRequest(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        return new PreVoteRequest(from, to, term, reader.Position());
    }

    public static FrameKind Write(ByteWriter writer, PreVoteReply reply)
    {
        writer.Term(reply.Term);
        writer.Flag(reply.Granted);
        return FrameKind.PreVoteReply;
    }

    public static PreVoteReply ReadPreVoteReply(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        return new PreVoteReply(from, to, term, reader.Flag());
    }

    public static FrameKind Write(ByteWriter writer, VoteRequest request)
    {
        writer.Term(request.Term);
        writer.Position(request.LastEntry);
        writer.Flag(request.Transfer);
        return FrameKind.VoteRequest;
    }

    public static VoteRequest ReadVoteRequest(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        var last = reader.Position();
        return new VoteRequest(from, to, term, last, reader.Flag());
    }

    public static FrameKind Write(ByteWriter writer, VoteReply reply)
    {
        writer.Term(reply.Term);
        writer.Flag(reply.Granted);
        return FrameKind.VoteReply;
    }

    public static VoteReply ReadVoteReply(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        return new VoteReply(from, to, term, reader.Flag());
    }

    public static FrameKind Write(ByteWriter writer, TimeoutNow now)
    {
        writer.Term(now.Term);
        writer.Index(now.LastIndex);
        return FrameKind.TimeoutNow;
    }

    public static TimeoutNow ReadTimeoutNow(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        return new TimeoutNow(from, to, term, reader.Index());
    }
}
