using System.Diagnostics;
using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Client.Grpc;

/// <summary>Converts operations to etcd's requests without copying bytes: the request is serialized before the call returns.</summary>
internal static class EtcdRequests
{
    // As a key, the smallest one; as an end, "no upper bound".
    private static readonly ByteString Zero = ByteString.CopyFrom([0]);

    // A range whose end is below its start is empty. An end of one zero byte would mean "no upper bound" instead.
    private static readonly (ByteString Key, ByteString End) Nothing = (ByteString.CopyFrom([1]), ByteString.CopyFrom([0, 0]));

    public static V3.PutRequest Of(PutOperation put) => new()
    {
        Key = Bytes(put.Key),
        Value = Bytes(put.Value),
        Lease = put.Lease,
        PrevKv = put.ReturnPrevious,
        IgnoreValue = put.IgnoreValue,
        IgnoreLease = put.IgnoreLease,
    };

    public static V3.DeleteRangeRequest Of(DeleteOperation delete)
    {
        var (key, end) = Of(delete.Range);
        return new() { Key = key, RangeEnd = end, PrevKv = delete.ReturnPrevious };
    }

    public static V3.RangeRequest Of(RangeOperation range, bool isLocal = false)
    {
        var (key, end) = Of(range.Range);
        return new()
        {
            Key = key,
            RangeEnd = end,
            Limit = range.Limit,
            Revision = range.Revision.Value,
            SortTarget = (V3.RangeRequest.Types.SortTarget)range.Sort,
            SortOrder = range.Descending ? V3.RangeRequest.Types.SortOrder.Descend
                : range.Sort == SortTarget.Key ? V3.RangeRequest.Types.SortOrder.None
                : V3.RangeRequest.Types.SortOrder.Ascend,
            Serializable = isLocal,
            KeysOnly = range.KeysOnly,
            CountOnly = range.CountOnly,
            MinModRevision = range.MinModRevision.Value,
            MaxModRevision = range.MaxModRevision.Value,
            MinCreateRevision = range.MinCreateRevision.Value,
            MaxCreateRevision = range.MaxCreateRevision.Value,
        };
    }

    public static V3.TxnRequest Of(TransactionOperation transaction)
    {
        var request = new V3.TxnRequest();
        foreach (var compare in transaction.Compares)
            request.Compare.Add(Of(compare));
        foreach (var operation in transaction.Then)
            request.Success.Add(Of(operation));
        foreach (var operation in transaction.Else)
            request.Failure.Add(Of(operation));
        return request;
    }

    public static V3.WatchCreateRequest Of(WatchOperation watch)
    {
        var (key, end) = Of(watch.Range);
        var request = new V3.WatchCreateRequest
        {
            Key = key,
            RangeEnd = end,
            StartRevision = watch.From.Value,
            PrevKv = watch.ReturnPrevious,
            Fragment = true,

            // Without notifications, a quiet watch would resume from its last event, which may have been compacted long ago.
            ProgressNotify = true,
        };
        if (watch.NoPuts)
            request.Filters.Add(V3.WatchCreateRequest.Types.FilterType.Noput);
        if (watch.NoDeletes)
            request.Filters.Add(V3.WatchCreateRequest.Types.FilterType.Nodelete);
        return request;
    }

    private static V3.Compare Of(Compare compare)
    {
        var (key, end) = Of(compare.Range);
        var request = new V3.Compare { Key = key, RangeEnd = end, Result = (V3.Compare.Types.CompareResult)compare.Result, Target = (V3.Compare.Types.CompareTarget)compare.Target };
        switch (compare.Target)
        {
            case CompareTarget.Version: request.Version = compare.Number; break;
            case CompareTarget.CreateRevision: request.CreateRevision = compare.Number; break;
            case CompareTarget.ModRevision: request.ModRevision = compare.Number; break;
            case CompareTarget.Lease: request.Lease = compare.Number; break;
            default: request.Value = Bytes(compare.Value); break;
        }

        return request;
    }

    private static V3.RequestOp Of(Operation operation) => operation switch
    {
        PutOperation put => new V3.RequestOp { RequestPut = Of(put) },
        RangeOperation range => new V3.RequestOp { RequestRange = Of(range) },
        DeleteOperation delete => new V3.RequestOp { RequestDeleteRange = Of(delete) },
        TransactionOperation nested => new V3.RequestOp { RequestTxn = Of(nested) },
        _ => throw new UnreachableException($"Unexpected value: {operation}"),
    };

    private static (ByteString Key, ByteString End) Of(KeyRange range)
    {
        if (range.End is not { } end)
            return (Bytes(range.From), ByteString.Empty);
        if (end.Span is [0])
            return Nothing;
        return (range.From.IsEmpty ? Zero : Bytes(range.From), end.IsEmpty ? Zero : Bytes(end));
    }

    private static ByteString Bytes(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(bytes);
}
