using Lutra.Abstractions.History;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.History;

/// <summary>Pages through the keys whose value or lease differs between two revisions, in key order.</summary>
internal abstract class DifferenceCursor<T> : PageCursor<T>
{
    private readonly KeyRange range;
    private readonly long before;
    private readonly string? user;

    /// <param name="user">Compares each key before and after this user's newest changes of it; null: at the two revisions.</param>
    /// <exception cref="LutraException">The query is invalid, or a revision is compacted or in the future.</exception>
    protected DifferenceCursor(DiffQuery query, string? user, long current, long floor)
        : base(query.PageSize, floor)
    {
        (range, before, this.user) = (query.Range, query.From.Value, user);
        if (before == 0)
            throw new LutraException(LutraError.InvalidArgument, "The revision to compare with is missing.");
        Start = PageToken.Parse(query.Page) ?? new PageToken(query.To.Value == 0 ? current : query.To.Value, default, range.From);
        if (Start.Key.Span.SequenceCompareTo(range.From.Span) < 0 || !Start.Run.IsWithin(before, Start.Last))
            throw new LutraException(LutraError.InvalidArgument, "The page token belongs to another range of keys or revisions.");
        CheckRevision(before, current, floor);
        CheckRevision(Start.Last, current, floor);
    }

    protected sealed override PageToken Start { get; }

    /// <summary>Makes the item of the key on which the cursor stands.</summary>
    protected abstract T ItemOf(TableView view, KeyCursor key, KeyDifference difference);

    protected sealed override PageToken? Scan(TableView view, PageToken next, ref long budget)
    {
        var cursor = view.OpenKeys();
        for (var isValid = cursor.Seek([TableKeys.User, .. next.Key.Span]); isValid && IsInRange(cursor.Key); isValid = cursor.Next())
        {
            var run = user is not null && cursor.Key[1..].SequenceEqual(next.Key.Span) ? next.Run : default;
            if (budget-- <= 0 || !TryVisit(view, cursor, ref run, ref budget))
                return next with { Key = cursor.Key[1..].ToArray(), Run = run };
        }

        return null;
    }

    private static KeyVersion? Find(KeyCursor cursor, long revision, ref long budget)
    {
        if (!cursor.TryGet((ulong)revision, out var version, out var bytes))
            return null;
        budget -= bytes.Length / LiveKeyCursor.BytesPerCost;
        return KeyVersion.Read(version, bytes) is { IsTombstone: false } live ? live : null;
    }

    private bool IsInRange(ReadOnlySpan<byte> tableKey) => tableKey[0] == TableKeys.User && range.Contains(tableKey[1..]);

    /// <returns>False if the key must be visited again, because the budget has ended or the page is full.</returns>
    private bool TryVisit(TableView view, KeyCursor cursor, ref UserRun run, ref long budget) => user is null
        ? TryCompare(view, cursor, before, Start.Last, ref budget)
        : UserRun.TryFind(view, cursor, user, before, Start.Last, ref run, ref budget)
            && (run.End == 0 || TryCompare(view, cursor, run.Before, run.End, ref budget));

    private bool TryCompare(TableView view, KeyCursor cursor, long first, long last, ref long budget)
    {
        var (left, right) = (Find(cursor, first, ref budget), Find(cursor, last, ref budget));
        if (left?.ModRevision == right?.ModRevision)
            return true;
        budget -= ReadPoint.LookupCost;
        var key = cursor.Key[1..];
        var (old, now) = (left?.ToKeyValue(key, withValue: true), right?.ToKeyValue(key, withValue: true));
        return RevertStep.HaveSameContent(old, now)
            || TryAdd(ItemOf(view, cursor, new KeyDifference(old, now)), key.Length, (old?.Value.Length ?? 0) + (now?.Value.Length ?? 0));
    }
}

/// <inheritdoc cref="ILutraHistory.DiffPageAsync"/>
/// <inheritdoc cref="DifferenceCursor{T}(DiffQuery, string, long, long)" path="/param"/>
internal sealed class DiffCursor(DiffQuery query, long current, long floor, string? user = null)
    : DifferenceCursor<KeyDifference>(query, user, current, floor)
{
    protected override KeyDifference ItemOf(TableView view, KeyCursor key, KeyDifference difference) => difference;
}
