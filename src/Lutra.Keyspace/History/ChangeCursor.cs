using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>
/// Pages through the changes of a range in either direction. It walks the index by revision, or for a single key its versions.
/// </summary>
internal abstract class ChangeCursor<T> : PageCursor<T>
{
    private readonly KeyRange range;
    private readonly bool isDescending;
    private readonly long first;

    /// <exception cref="LutraException">The query is invalid, or a revision is compacted or in the future.</exception>
    protected ChangeCursor(HistoryQuery query, long current, long floor)
        : base(query.PageSize, floor)
    {
        (range, isDescending) = (query.Range, query.Descending);
        var token = PageToken.Parse(query.Page);
        var last = token?.Last ?? (query.To.Value == 0 ? current : query.To.Value);
        first = query.From.Value == 0 ? Math.Max(floor, 1) : query.From.Value;
        Start = token ?? new PageToken(last, isDescending ? new ChangePosition(last, uint.MaxValue) : new ChangePosition(first));

        // A reader that has seen everything asks for the revision after the current one.
        var oldest = isDescending ? first : Math.Max(Start.Change.Revision, 1);
        CheckRevision(first < 0 ? first : oldest == current + 1 ? current : oldest, current, floor);
        CheckRevision(last, current, floor);
    }

    /// <summary>It looks up the keys in the order of their changes.</summary>
    public override bool IsScattered => !range.IsSingleKey;

    protected sealed override PageToken Start { get; }

    /// <summary>Makes the item of a change.</summary>
    protected abstract T ItemOf(TableView view, KeyChange change);

    protected sealed override PageToken? Scan(TableView view, PageToken next, ref long budget)
    {
        using var cursor = view.OpenCursor();
        var start = range.IsSingleKey ? [TableKeys.User, .. range.From.Span] : new byte[TableKeys.RevisionBytes];

        // The index ascends by revision, the versions of a key descend.
        var isForward = range.IsSingleKey == isDescending;
        for (Seek(cursor, start, next.Change); TryLocate(cursor, start, out var position); _ = isForward ? cursor.Next() : cursor.Previous())
        {
            var key = range.IsSingleKey ? range.From : cursor.Value;
            if (budget-- <= 0 || (range.Contains(key.Span) && !TryAdd(view, key.Span, position, ref budget)))
                return next with { Change = position };
        }

        return null;
    }

    private void Seek(TableCursor cursor, byte[] start, ChangePosition at)
    {
        if (!range.IsSingleKey)
            TableKeys.WriteRevision(start, at.Revision, at.Sub);
        _ = (range.IsSingleKey, isDescending) switch
        {
            (true, true) => cursor.Seek(start, (ulong)at.Revision),
            (true, false) => cursor.SeekBefore(start, (ulong)Math.Max(at.Revision - 1, 0)),
            (false, true) => cursor.SeekBefore(start, 0),
            (false, false) => cursor.Seek(start, ulong.MaxValue),
        };
    }

    private bool TryLocate(TableCursor cursor, byte[] start, out ChangePosition position)
    {
        var isChange = cursor.IsValid && (range.IsSingleKey ? cursor.Key.SequenceEqual(start) : cursor.Key[0] == TableKeys.Revisions);
        position = isChange ? new ChangePosition((long)cursor.Version, range.IsSingleKey ? 0 : TableKeys.ReadSub(cursor.Key)) : default;
        return isChange && position.Revision >= first && position.Revision <= Start.Last;
    }

    private bool TryAdd(TableView view, ReadOnlySpan<byte> key, ChangePosition position, ref long budget)
    {
        var found = ChangeReader.Read(view, key, position.Revision, withPrevious: position.Revision > Floor);
        var stamp = RevisionStamp.Find(view, position.Revision) is { Cause: not RevisionCause.Unknown } known ? known : (RevisionStamp?)null;
        var kind = stamp?.Cause switch
        {
            RevisionCause.LeaseRevoked => ChangeKind.LeaseRevoked,
            RevisionCause.LeaseExpired => ChangeKind.LeaseExpired,
            _ => found.IsDelete ? ChangeKind.Delete : ChangeKind.Put,
        };
        var valueBytes = found.Current.Value.Length + (found.Previous?.Value.Length ?? 0) + (stamp?.User?.Length ?? 0);
        budget -= (3 * ReadPoint.LookupCost) + (valueBytes / LiveKeyCursor.BytesPerCost);
        return TryAdd(ItemOf(view, new KeyChange(kind, found.Current, found.Previous, stamp?.Time, stamp?.User)), key.Length, valueBytes);
    }
}

/// <inheritdoc cref="ILutraHistory.ReadPageAsync"/>
internal sealed class HistoryCursor(HistoryQuery query, long current, long floor) : ChangeCursor<KeyChange>(query, current, floor)
{
    protected override KeyChange ItemOf(TableView view, KeyChange change) => change;
}
