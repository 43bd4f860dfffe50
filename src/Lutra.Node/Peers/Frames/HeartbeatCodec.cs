using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>Heartbeat: term, commit index, round. HeartbeatReply: term, round, and in its second kind the durable index.</summary>
internal static class HeartbeatCodec
{
    public static FrameKind Write(ByteWriter writer, Heartbeat heartbeat)
    {
        writer.Term(heartbeat.Term);
        writer.Index(heartbeat.Commit);
        writer.Varint(heartbeat.Round);
        return FrameKind.Heartbeat;
    }

    public static Heartbeat Read(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        var commit = reader.Index();
        return new Heartbeat(from, to, term, commit, reader.Varint());
    }

    public static FrameKind Write(ByteWriter writer, HeartbeatReply reply)
    {
        writer.Term(reply.Term);
        writer.Varint(reply.Round);
        if (reply.Durable is { } durable)
            writer.Index(durable);
        return reply.Durable is null ? FrameKind.HeartbeatReply : FrameKind.HeartbeatReplyWithDurable;
    }

    public static HeartbeatReply ReadReply(ref ByteReader reader, NodeId from, NodeId to, bool hasDurable)
    {
        var term = reader.Term();
        return new HeartbeatReply(from, to, term, reader.Varint()) { Durable = hasDurable ? reader.Index() : null };
    }
}
