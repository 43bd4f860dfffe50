using Lutra.Storage.Tables;

namespace Lutra.Keyspace.History;

/// <summary>A change, what undoing it takes, and where a page would have to begin to see it again.</summary>
internal readonly record struct UndoStep(KeyUndo Undo, PageToken Position);

/// <summary>Pages through the changes of one revision, and decides on the newest state how each is undone.</summary>
/// <param name="check">Throws for a key that the caller may not use.</param>
internal sealed class UndoCursor(UndoRequest request, long current, long floor, Action<KeyRange>? check)
    : ChangeCursor<UndoStep>(QueryOf(request, floor), current, floor)
{
    // Any part of a page fits in one transaction.
    protected override long SizeBytesMax => 1024 * 1024;

    protected override UndoStep ItemOf(TableView view, KeyChange change, ChangePosition position)
    {
        check?.Invoke(KeyRange.Single(change.Key));
        return new UndoStep(new KeyUndo(change, ActionFor(view, change)), Start with { Change = position });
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

    private UndoAction ActionFor(TableView view, KeyChange change)
    {
        var now = view.TryGet([TableKeys.User, .. change.Key.Span], ulong.MaxValue, out var version, out var bytes)
            ? KeyVersion.Read(version, bytes)
            : new KeyVersion { IsTombstone = true };
        var isUntouched = now.ModRevision == change.Revision.Value;
        if (change.Previous is not { } previous)
            return now.IsTombstone ? UndoAction.AlreadyUndone : isUntouched ? UndoAction.Delete : UndoAction.ChangedSince;

        var hasLeaseEnded = previous.Lease != 0 && LeaseReader.Find(view, previous.Lease) is null;
        if (!now.IsTombstone && now.Lease == (hasLeaseEnded ? 0 : previous.Lease) && now.Value.Decode().Span.SequenceEqual(previous.Value.Span))
            return UndoAction.AlreadyUndone;
        if (!isUntouched)
            return UndoAction.ChangedSince;
        return !hasLeaseEnded ? UndoAction.Restore : request.DropEndedLeases ? UndoAction.RestoreWithoutLease : UndoAction.LeaseEnded;
    }
}
