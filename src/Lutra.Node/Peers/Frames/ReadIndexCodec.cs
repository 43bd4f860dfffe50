using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>
/// ReadIndexRequest: term, read. ReadIndexReply: term, read, u8 confirmed, and if it is 1 the index. Varints unless noted.
/// </summary>
internal static class ReadIndexCodec
{
    public static FrameKind Write(ByteWriter writer, ReadIndexRequest request)
    {
        writer.Term(request.Term);
        writer.Varint(request.Read);
        return FrameKind.ReadIndexRequest;
    }

    public static ReadIndexRequest ReadRequest(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        return new ReadIndexRequest(from, to, term, reader.Varint());
    }

    public static FrameKind Write(ByteWriter writer, ReadIndexReply reply)
    {
        writer.Term(reply.Term);
        writer.Varint(reply.Read);
        writer.Flag(reply.Index is not null);
        if (reply.Index is { } index)
            writer.Index(index);
        return FrameKind.ReadIndexReply;
    }

    public static ReadIndexReply ReadReply(ref ByteReader reader, NodeId from, NodeId to)
    {
        var term = reader.Term();
        var read = reader.Varint();
        LogIndex? index = reader.Flag() ? reader.Index() : null;
        return new ReadIndexReply(from, to, term, read, index);
    }
}
