using Lutra.Storage.Tables;

namespace Lutra.Keyspace.History;

/// <inheritdoc cref="ILutraHistory.DiffPageAsync"/>
internal sealed class DiffCursor : PageCursor<KeyDifference>
{
    private readonly KeyRange range;
    private readonly long before;

    /// <exception cref="LutraException">The query is invalid, or a revision is compacted or in the future.</exception>
    public DiffCursor(DiffQuery query, long current, long floor)
        : base(query.PageSize, floor)
    {
        (range, before) = (query.Range, query.From.Value);
        if (before == 0)
            throw new LutraException(LutraError.InvalidArgument, "The revision to compare with is missing.");
        Start = PageToken.Parse(query.Page) ?? new PageToken(query.To.Value == 0 ? current : query.To.Value, default, range.From);
        if (Start.Key.Span.SequenceCompareTo(range.From.Span) < 0)
            throw new LutraException(LutraError.InvalidArgument, "The page token belongs to another range of keys.");
        CheckRevision(before, current, floor);
        CheckRevision(Start.Last, current, floor);
    }

    protected override PageToken Start { get; }

    protected override PageToken? Scan(TableView view, PageToken next, ref long budget)
    {
        var cursor = view.OpenKeys();
        for (var isValid = cursor.Seek([TableKeys.User, .. next.Key.Span]); isValid && IsInRange(cursor.Key); isValid = cursor.Next())
        {
            if (budget-- <= 0 || !TryCompare(cursor, ref budget))
                return next with { Key = cursor.Key[1..].ToArray() };
        }

        return null;
    }

    private bool IsInRange(ReadOnlySpan<byte> tableKey) => tableKey[0] == TableKeys.User && range.Contains(tableKey[1..]);

    private bool TryCompare(KeyCursor cursor, ref long budget)
    {
        var (old, now) = (Find(cursor, before, ref budget), Find(cursor, Start.Last, ref budget));
        if (old?.ModRevision == now?.ModRevision || (old is { } left && now is { } right && left.Value.Decode().Span.SequenceEqual(right.Value.Decode().Span)))
            return true;
        budget -= LookupCost;
        var key = cursor.Key[1..];
        return TryAdd(
            new KeyDifference(old?.ToKeyValue(key, withValue: true), now?.ToKeyValue(key, withValue: true)),
            key.Length, (old?.Value.Length ?? 0) + (now?.Value.Length ?? 0));
    }

    private static KeyVersion? Find(KeyCursor cursor, long revision, ref long budget)
    {
        if (!cursor.TryGet((ulong)revision, out var version, out var bytes))
            return null;
        budget -= bytes.Length / LiveKeyCursor.BytesPerCost;
        return KeyVersion.Read(version, bytes) is { IsTombstone: false } live ? live : null;
    }
}
