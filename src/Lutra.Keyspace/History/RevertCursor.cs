using Lutra.Abstractions.History;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>Pages through the keys that differ from an earlier revision, and decides on the newest state how each is reverted.</summary>
internal sealed class RevertCursor(RevertRequest request, long current, long floor)
    : DifferenceCursor<RevertStep>(QueryOf(request), request.User, current, floor)
{
    /// <summary>Each key may have a lease of its own.</summary>
    public override bool IsScattered => true;

    protected override KeyDifference RevertedBy(RevertStep item) => item.Difference;

    protected override RevertStep ItemOf(TableView view, KeyCursor key, KeyDifference difference)
    {
        var now = key.TryGet(ulong.MaxValue, out var version, out var bytes)
            && KeyVersion.Read(version, bytes) is { IsTombstone: false } live
                ? live.ToKeyValue(key.Key[1..], withValue: true)
                : null;
        return RevertStep.OfRevert(difference, now, LeaseReader.HasEnded(view, difference.Before?.Lease ?? 0), request.DropEndedLeases);
    }

    private static DiffQuery QueryOf(RevertRequest request)
    {
        var (to, until) = (request.To, request.Until);
        var fault = to.Value < 1 ? $"The revision to revert to must be at least 1, not {to}."
            : until != Revision.None && until < to ? $"The last revision to revert, {until}, is before the one to revert to, {to}."
            : request.User is "" ? "The name of the user whose changes are reverted must not be empty."
            : null;
        return fault is null
            ? new DiffQuery(request.Range, to) { To = until, Page = request.Page }
            : throw new LutraException(LutraError.InvalidArgument, fault);
    }
}
