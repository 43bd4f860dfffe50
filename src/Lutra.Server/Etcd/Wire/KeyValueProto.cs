using Lutra.Keyspace.Model;

namespace Lutra.Server.Etcd.Wire;

/// <summary>Writes <c>mvccpb.KeyValue</c>.</summary>
internal static class KeyValueProto
{
    public static int SizeBytes(KeyValue keyValue) => SizeBytes(FoundKey.Of(keyValue));

    public static void Write(ref ProtoWriter target, int field, KeyValue keyValue) => Write(ref target, field, FoundKey.Of(keyValue));

    public static void Write(ref ProtoWriter target, int field, in FoundKey found)
    {
        target.Message(field, SizeBytes(found));
        target.Bytes(1, found.Key);
        target.Number(2, found.CreateRevision);
        target.Number(3, found.ModRevision);
        target.Number(4, found.Version);
        target.Bytes(5, found.Value);
        target.Number(6, found.Lease);
    }

    public static int SizeBytes(in FoundKey found) =>
        ProtoSize.Bytes(found.Key) + ProtoSize.Number(found.CreateRevision) + ProtoSize.Number(found.ModRevision)
        + ProtoSize.Number(found.Version) + ProtoSize.Bytes(found.Value) + ProtoSize.Number(found.Lease);
}
