using Lutra.Keyspace.Model;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>Writes <c>RangeStreamResponse</c> of etcd 3.7: a message for each chunk. The last one has the header and the totals.</summary>
internal sealed class RangeStreamFormat(MessageWriter reply, ReplyHeader header) : ResultFormat
{
    private readonly KvResponseFormat keys = new(reply, header);

    public override ResponseOutput Output => reply;

    public override int ChunkKeysMax => 1000;

    public override int SizeBytes(in FoundKey found) => keys.SizeBytes(found);

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst) => keys.Encode(part, found, isFirst);

    public override void WriteKeys(ResultPart part, bool areLast)
    {
        var range = (RangeResult)part.Result;
        var sizeBytes = part.Encoded.Length + (areLast ? header.SizeBytes + RangeProto.TotalsSizeBytes(range) : 0);
        var message = reply.Begin(ProtoSize.Message(sizeBytes));
        var target = new ProtoWriter(message);
        target.Message(1, sizeBytes);
        if (areLast)
            header.Write(ref target);
        target.End();
        part.Encoded.MoveTo(message);
        if (areLast)
            RangeProto.WriteTotals(message, range);
    }
}
