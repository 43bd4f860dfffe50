using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>A varint count, and for each member its u64 node, a start (varint boots, u64 run), varint term and varint index.</summary>
internal static class EvidenceCodec
{
    private const int MembersMax = 256;
    private const int MemberBytesMin = 19;
    private const byte LacksStart = 1;
    private const byte LacksCommitted = 2;
    private const byte IsSettled = 4;

    public static void Write(ByteWriter writer, IReadOnlyList<MemberEvidence> members)
    {
        writer.Varint(members.Count);
        foreach (var member in members)
        {
            writer.UInt64(member.Node.Value);
            Write(writer, member.Start);
            writer.Term(member.Term);
            writer.Index(member.Committed);
        }
    }

    public static MemberEvidence[] Read(ref ByteReader reader)
    {
        var members = new MemberEvidence[reader.Count(MemberBytesMin, MembersMax)];
        foreach (ref var member in members.AsSpan())
            member = new MemberEvidence(new NodeId(reader.UInt64()), ReadStart(ref reader), reader.Term(), reader.Index());
        return members;
    }

    public static void Write(ByteWriter writer, DirectorySummary summary)
    {
        writer.Term(summary.Term);
        writer.Position(summary.Last);
        writer.Position(summary.Committed);
        writer.Configuration(summary.Members);
        Write(writer, summary.Evidence);
        writer.Byte((byte)((summary.LacksStart ? LacksStart : 0) | (summary.LacksCommitted ? LacksCommitted : 0)
            | (summary.IsSettled ? IsSettled : 0)));
    }

    public static DirectorySummary ReadSummary(ref ByteReader reader)
    {
        var summary = new DirectorySummary(reader.Term(), reader.Position(), reader.Position(), reader.Configuration(), Read(ref reader));
        var flags = reader.Byte();
        return summary with
        {
            LacksStart = (flags & LacksStart) != 0,
            LacksCommitted = (flags & LacksCommitted) != 0,
            IsSettled = (flags & IsSettled) != 0,
        };
    }

    public static void Write(ByteWriter writer, NodeStart start)
    {
        writer.Varint(start.Boots);
        writer.UInt64(start.Run);
    }

    public static NodeStart ReadStart(ref ByteReader reader) => new(reader.Varint(), reader.UInt64());
}
