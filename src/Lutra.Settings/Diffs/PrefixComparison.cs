using System.Runtime.CompilerServices;
using Lutra.Recipes.Keys;

namespace Lutra.Settings.Diffs;

/// <summary>Compares two prefixes, or two keys, at one revision. It holds only a page of each in memory.</summary>
internal static class PrefixComparison
{
    public static bool Differs(KeyDifference pair) =>
        pair.Before is null || pair.After is null || !pair.Before.Value.Span.SequenceEqual(pair.After.Value.Span);

    /// <summary>Pairs the keys that have the same name after their prefix, in order. The left key of a pair is its "before".</summary>
    /// <param name="at">None: the current revision.</param>
    public static async IAsyncEnumerable<KeyDifference> PairsAsync(
        ILutraClient store, KeyRange left, KeyRange right, ReadOptions options, Revision at,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (at == Revision.None)
            at = (await store.RangeAsync(RangeOperation.ProbeOf(left), options, cancellationToken)).Revision;
        await using var lefts = Read(left);
        await using var rights = Read(right);
        var before = await NextAsync(lefts);
        var after = await NextAsync(rights);
        while (before is not null || after is not null)
        {
            var order = before is null ? 1
                : after is null ? -1
                : before.Key.Span[left.From.Length..].SequenceCompareTo(after.Key.Span[right.From.Length..]);
            yield return new KeyDifference(order <= 0 ? before : null, order >= 0 ? after : null);
            if (order <= 0)
                before = await NextAsync(lefts);
            if (order >= 0)
                after = await NextAsync(rights);
        }

        IAsyncEnumerator<KeyValue> Read(KeyRange range) => new RangePager(store, options)
            .KeysAsync(new RangeOperation(range, Revision: at), cancellationToken).GetAsyncEnumerator(cancellationToken);

        static async ValueTask<KeyValue?> NextAsync(IAsyncEnumerator<KeyValue> keys) => await keys.MoveNextAsync() ? keys.Current : null;
    }
}
