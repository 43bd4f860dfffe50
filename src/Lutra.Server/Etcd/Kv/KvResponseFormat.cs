using System.Buffers;
using Lutra.Keyspace.Model;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>Writes <c>RangeResponse</c>, <c>PutResponse</c>, <c>DeleteRangeResponse</c> and <c>TxnResponse</c>.</summary>
/// <param name="hasTotals">False omits the count of a range, which makes it a <c>LeaderResponse</c>.</param>
internal sealed class KvResponseFormat(MessageWriter reply, ReplyHeader header, bool hasTotals = true) : ResultFormat
{
    private const int ResponsesField = 3;

    private IBufferWriter<byte> message = null!;

    public override ResponseOutput Output => reply;

    public override bool MeasuresValues => false;

    public override int SizeBytes(in FoundKey found) => ProtoSize.Message(KeyValueProto.SizeBytes(found));

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        var target = new ProtoWriter(part.Encoded);
        KeyValueProto.Write(ref target, part.Result is DeleteResult ? 3 : 2, found);
        target.End();
    }

    public override void Begin(ResultPart part)
    {
        var sizeBytes = SizeBytes(part);
        message ??= reply.Begin(sizeBytes);
        var target = new ProtoWriter(message);
        if (part.Index is not null)
        {
            target.Message(ResponsesField, ProtoSize.Message(sizeBytes));
            target.Message(part.Result switch { RangeResult => 1, PutResult => 2, DeleteResult => 3, _ => 4 }, sizeBytes);
        }

        HeaderOf(part).Write(ref target);
        target.Number(2, SecondField(part.Result));
        target.End();
    }

    public override void WriteKeys(ResultPart part, bool areLast) => part.Encoded.MoveTo(message);

    public override void End(ResultPart part)
    {
        if (hasTotals && part.Result is RangeResult range)
            RangeProto.WriteTotals(message, range);
    }

    private static long SecondField(OperationResult result) => result switch
    {
        DeleteResult delete => delete.Deleted,
        TransactionResult { Succeeded: true } => 1,
        _ => 0,
    };

    // The header of a nested transaction is present but empty.
    private ReplyHeader HeaderOf(ResultPart part) =>
        part.Index is null ? header : part.Result is TransactionResult ? default : ReplyHeader.Inner(part.Result.Revision);

    private int SizeBytes(ResultPart part)
    {
        var bytes = HeaderOf(part).SizeBytes + ProtoSize.Number(SecondField(part.Result)) + part.KeyBytes;
        if (hasTotals && part.Result is RangeResult range)
            bytes += RangeProto.TotalsSizeBytes(range);
        foreach (var inner in part.Parts)
            bytes += ProtoSize.Message(ProtoSize.Message(SizeBytes(inner)));
        return MessageWriter.CheckSize(bytes);
    }
}
