using System.Collections.Immutable;
using Google.Protobuf.Collections;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Converts etcd's replies to results. Throws <see cref="FormatException"/> if a reply is invalid.</summary>
internal static class EtcdReplies
{
    public static Revision RevisionOf(V3.ResponseHeader? header) => new(header?.Revision ?? throw new FormatException("The response has no header."));

    public static PutResult ToResult(V3.PutResponse reply) => ToResult(reply, RevisionOf(reply.Header));

    public static DeleteResult ToResult(V3.DeleteRangeResponse reply) => ToResult(reply, RevisionOf(reply.Header));

    public static RangeResult ToResult(V3.RangeResponse reply) => ToResult(reply, RevisionOf(reply.Header));

    public static TransactionResult ToResult(V3.TxnResponse reply) => ToResult(reply, RevisionOf(reply.Header));

    public static WatchEvent ToEvent(V3.Event change) => new(
        change.Type switch
        {
            V3.Event.Types.EventType.Put => false,
            V3.Event.Types.EventType.Delete => true,
            var other => throw new FormatException($"Unknown event type '{other}'."),
        },
        ToKeyValue(change.Kv ?? throw new FormatException("A watch event has no key.")),
        change.PrevKv is { } previous ? ToKeyValue(previous) : null);

    private static OperationResult ToResult(V3.ResponseOp reply, Revision outer) => reply.ResponseCase switch
    {
        V3.ResponseOp.ResponseOneofCase.ResponsePut => ToResult(reply.ResponsePut, Inner(reply.ResponsePut.Header, outer)),
        V3.ResponseOp.ResponseOneofCase.ResponseRange => ToResult(reply.ResponseRange, Inner(reply.ResponseRange.Header, outer)),
        V3.ResponseOp.ResponseOneofCase.ResponseDeleteRange => ToResult(reply.ResponseDeleteRange, Inner(reply.ResponseDeleteRange.Header, outer)),
        V3.ResponseOp.ResponseOneofCase.ResponseTxn => ToResult(reply.ResponseTxn, Inner(reply.ResponseTxn.Header, outer)),
        _ => throw new FormatException("A transaction result has an unknown type; expected put, get, delete or txn."),
    };

    // Inside a transaction, headers have only a revision, and headers of nested transactions are empty.
    private static Revision Inner(V3.ResponseHeader? header, Revision outer) => header is { Revision: > 0 and var own } ? new Revision(own) : outer;

    private static PutResult ToResult(V3.PutResponse reply, Revision revision) => new(revision, reply.PrevKv is { } previous ? ToKeyValue(previous) : null);

    private static DeleteResult ToResult(V3.DeleteRangeResponse reply, Revision revision) => new(revision, reply.Deleted, ToKeyValues(reply.PrevKvs));

    private static RangeResult ToResult(V3.RangeResponse reply, Revision revision) => new(revision, ToKeyValues(reply.Kvs), reply.Count, reply.More);

    private static TransactionResult ToResult(V3.TxnResponse reply, Revision revision)
    {
        var results = ImmutableArray.CreateBuilder<OperationResult>(reply.Responses.Count);
        foreach (var one in reply.Responses)
            results.Add(ToResult(one, revision));
        return new TransactionResult(revision, reply.Succeeded, results.MoveToImmutable());
    }

    private static ImmutableArray<KeyValue> ToKeyValues(RepeatedField<V3.KeyValue> messages)
    {
        var keyValues = ImmutableArray.CreateBuilder<KeyValue>(messages.Count);
        foreach (var message in messages)
            keyValues.Add(ToKeyValue(message));
        return keyValues.MoveToImmutable();
    }

    private static KeyValue ToKeyValue(V3.KeyValue message) => new(
        message.Key.Memory, message.Value.Memory, new Revision(message.CreateRevision), new Revision(message.ModRevision), message.Version, message.Lease);
}
