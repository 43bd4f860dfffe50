using Lutra.Abstractions.History;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>Pages through the changes of one revision, and decides on the newest state how each is undone.</summary>
/// <param name="check">Throws for a key that the caller may not use.</param>
internal sealed class UndoCursor(UndoRequest request, long current, long floor, Action<KeyRange>? check)
    : ChangeCursor<(KeyChange Change, RevertStep Step)>(QueryOf(request, floor), current, floor)
{
    protected override KeyDifference RevertedBy((KeyChange Change, RevertStep Step) item) => item.Step.Difference;

    protected override (KeyChange Change, RevertStep Step) ItemOf(TableView view, KeyChange change)
    {
        check?.Invoke(KeyRange.Single(change.Key));
        var now = view.TryGet([TableKeys.User, .. change.Key.Span], ulong.MaxValue, out var version, out var bytes)
            && KeyVersion.Read(version, bytes) is { IsTombstone: false } live
                ? live.ToKeyValue(change.Key.Span, withValue: true)
                : null;
        var hasLeaseEnded = LeaseReader.HasEnded(view, change.Previous?.Lease ?? 0);
        return (change, RevertStep.OfUndo(change.Difference, now, hasLeaseEnded, request.DropEndedLeases));
    }

    private static HistoryQuery QueryOf(UndoRequest request, long floor)
    {
        if (request.Revision.Value < 1)
            throw new LutraException(LutraError.InvalidArgument, $"The revision to undo must be at least 1, not {request.Revision}.");
        if (request.Revision.Value <= floor)
            throw new LutraException(LutraError.Compacted, $"Revision {request.Revision} cannot be undone: the history before revision {floor} has been compacted.");
        if (PageToken.Parse(request.Page) is { } token && token.Last != request.Revision.Value)
            throw new LutraException(LutraError.InvalidArgument, $"The page token belongs to revision {token.Last}, not {request.Revision}.");
        return new HistoryQuery(request.Range) { From = request.Revision, To = request.Revision, Page = request.Page };
    }
}
