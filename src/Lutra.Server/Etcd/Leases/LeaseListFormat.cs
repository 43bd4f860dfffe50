using System.Buffers;
using Google.Protobuf;
using Lutra.Keyspace.Model;
using Lutra.Server.Calls.Results;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Leases;

/// <summary>Writes <c>LeaseLeasesResponse</c> with its leases, or <c>LeaseTimeToLiveResponse</c> with its keys.</summary>
/// <param name="head">The response without that list, which is its last field.</param>
internal sealed class LeaseListFormat(MessageWriter reply, IMessage head) : ResultFormat
{
    private const int LeasesField = 2, KeysField = 5;

    private readonly bool listsLeases = head is Protocol.Etcd.LeaseLeasesResponse;
    private IBufferWriter<byte> message = null!;

    public override ResponseOutput Output => reply;

    public override int SizeBytes(in FoundKey found) => ProtoSize.Message(listsLeases ? ProtoSize.Number(found.Lease) : found.Key.Length);

    public override void Encode(ResultPart part, in FoundKey found, bool isFirst)
    {
        var target = new ProtoWriter(part.Encoded);
        if (listsLeases)
        {
            target.Message(LeasesField, ProtoSize.Number(found.Lease));
            target.Number(1, found.Lease);
        }
        else
        {
            target.Element(KeysField, found.Key);
        }

        target.End();
    }

    public override void Begin(ResultPart part) => head.WriteTo(message = reply.Begin(MessageWriter.CheckSize(head.CalculateSize() + part.KeyBytes)));

    public override void WriteKeys(ResultPart part, bool areLast) => part.Encoded.MoveTo(message);
}
