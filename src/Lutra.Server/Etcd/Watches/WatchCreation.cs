using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Wire;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Watches;

/// <summary>A client's create request as an operation of the store.</summary>
/// <param name="Refusal">Why the watch cannot be created, or null.</param>
internal readonly record struct WatchCreation(WatchOperation Operation, string? Refusal)
{
    private const string EmptyRange = "mvcc: watcher range is empty";
    private static readonly byte[] FirstKey = [0];

    /// <summary>An empty key means the smallest one, so together with an end of one zero byte it means all keys.</summary>
    public static KeyRange RangeOf(V3.WatchCreateRequest request) => KeyRangeProto.Of(request.Key.IsEmpty ? FirstKey : request.Key.Memory, request.RangeEnd.Memory);

    public static WatchCreation Of(V3.WatchCreateRequest request)
    {
        var range = RangeOf(request);
        var operation = new WatchOperation(
            range, new Revision(Math.Max(request.StartRevision, 0)), request.PrevKv, request.Filters.Contains(V3.WatchCreateRequest.Types.FilterType.Noput),
            request.Filters.Contains(V3.WatchCreateRequest.Types.FilterType.Nodelete))
        {
            AllowPartialRevisions = true,
        };
        var isEmpty = range.End is { IsEmpty: false } end && end.Span.SequenceCompareTo(range.From.Span) <= 0;
        return new WatchCreation(operation, request.StartRevision < 0 ? EtcdErrors.Compacted.Message : isEmpty ? EmptyRange : null);
    }
}
