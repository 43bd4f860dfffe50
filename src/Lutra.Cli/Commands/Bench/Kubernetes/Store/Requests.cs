using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Condition = Lutra.Protocol.Etcd.Compare;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Store;

/// <summary>Requests in the shapes that an API server gives them.</summary>
internal static class Requests
{
    public static RangeRequest Get(ByteString key) => new() { Key = key, Limit = 1 };

    public static RequestOp Read(ByteString key) => new() { RequestRange = new RangeRequest { Key = key } };

    public static RequestOp Put(ByteString key, ByteString value, long lease = 0) => new() { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } };

    public static TxnRequest Create(ByteString key, ByteString value, long lease = 0) => new() { Compare = { HasRevision(key, 0) }, Success = { Put(key, value, lease) } };

    public static TxnRequest Update(ByteString key, long revision, ByteString value) =>
        new() { Compare = { HasRevision(key, revision) }, Success = { Put(key, value) }, Failure = { Read(key) } };

    public static TxnRequest Delete(ByteString key, long revision) => new()
    {
        Compare = { HasRevision(key, revision) },
        Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } } },
        Failure = { Read(key) },
    };

    public static TxnRequest UpdateByVersion(ByteString key, long version, ByteString value) => new()
    {
        Compare = { new Condition { Key = key, Target = Condition.Types.CompareTarget.Version, Version = version } },
        Success = { Put(key, value) },
        Failure = { Read(key) },
    };

    public static Condition HasRevision(ByteString key, long revision) => new() { Key = key, Target = Condition.Types.CompareTarget.Mod, ModRevision = revision };

    /// <summary>What the read of a failed transaction has found, or null.</summary>
    public static Protocol.Etcd.KeyValue? FoundBy(TxnResponse reply) => reply.Responses.FirstOrDefault()?.ResponseRange?.Kvs.FirstOrDefault();
}
