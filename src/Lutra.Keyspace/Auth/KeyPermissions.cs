using System.Collections.Immutable;

namespace Lutra.Keyspace.Auth;

/// <summary>
/// The keys that a user may read or write: sorted, disjoint ranges that do not touch. So a range that only several permissions together
/// cover is found with one search.
/// </summary>
internal sealed class KeyPermissions
{
    public static readonly KeyPermissions None = new([]);

    // An empty end is the end of the store.
    private readonly ImmutableArray<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> End)> ranges;

    private KeyPermissions(ImmutableArray<(ReadOnlyMemory<byte>, ReadOnlyMemory<byte>)> ranges) => this.ranges = ranges;

    public static KeyPermissions Of(IEnumerable<KeyRange> ranges)
    {
        var sorted = ranges.Select(Whole).OrderBy(range => range.From, Commands.KeyOrder.Instance);
        var merged = new List<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> End)>();
        foreach (var (from, end) in sorted)
        {
            if (merged is not [.., var last] || IsBefore(last.End, from))
                merged.Add((from, end));
            else if (IsLater(end, last.End))
                merged[^1] = (last.From, end);
        }

        return merged.Count == 0 ? None : new KeyPermissions([.. merged]);
    }

    /// <summary>Whether every key of the range is permitted; for an empty range, whether its bounds are.</summary>
    public bool Cover(KeyRange range)
    {
        if (!TryFindEnd(range.From.Span, out var end))
            return false;

        // No other key lies between a key and the next possible one, so a single key below the end is covered.
        return end.IsEmpty || range.End is not { } asked || (!asked.IsEmpty && asked.Span.SequenceCompareTo(end.Span) <= 0);
    }

    /// <summary>The permitted parts of a range, in order.</summary>
    public IReadOnlyList<KeyRange> Within(KeyRange range)
    {
        var (from, end) = Whole(range);
        return [.. ranges
            .Select(one => (
                From: one.From.Span.SequenceCompareTo(from.Span) > 0 ? one.From : from, End: IsLater(one.End, end) ? end : one.End))
            .Where(part => part.End.IsEmpty || part.From.Span.SequenceCompareTo(part.End.Span) < 0)
            .Select(part => new KeyRange(part.From, part.End))];
    }

    /// <summary>Finds the end of the permitted range that contains a key; false if the key is not permitted.</summary>
    public bool TryFindEnd(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> end)
    {
        var (low, high) = (0, ranges.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ranges[middle].From.Span.SequenceCompareTo(FirstOf(from)) <= 0)
                low = middle + 1;
            else
                high = middle;
        }

        end = low > 0 ? ranges[low - 1].End : default;
        return low > 0 && (end.IsEmpty || FirstOf(from).SequenceCompareTo(end.Span) < 0);
    }

    // No key is empty, so a range from the empty key begins at the smallest key.
    private static ReadOnlySpan<byte> FirstOf(ReadOnlySpan<byte> from) => from.IsEmpty ? [0] : from;

    private static (ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> End) Whole(KeyRange range) =>
        (range.From, range.End ?? (byte[])[.. range.From.Span, 0]);

    private static bool IsBefore(ReadOnlyMemory<byte> end, ReadOnlyMemory<byte> from) => !end.IsEmpty && end.Span.SequenceCompareTo(from.Span) < 0;

    private static bool IsLater(ReadOnlyMemory<byte> end, ReadOnlyMemory<byte> than) =>
        !than.IsEmpty && (end.IsEmpty || end.Span.SequenceCompareTo(than.Span) > 0);
}
