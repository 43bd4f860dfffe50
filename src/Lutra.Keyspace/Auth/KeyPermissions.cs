using RangeList = (System.ReadOnlyMemory<byte> From, System.ReadOnlyMemory<byte> End)[];

namespace Lutra.Keyspace.Auth;

/// <summary>
/// The keys that a user may read or write, as one list of ranges for each role. All users of a role share its list, whose ranges are
/// sorted and do not touch.
/// </summary>
internal sealed class KeyPermissions
{
    // An empty end is the end of the store.
    private readonly RangeList[] lists;

    private KeyPermissions(RangeList[] lists) => this.lists = lists;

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

        return new KeyPermissions(merged.Count == 0 ? [] : [[.. merged]]);
    }

    /// <summary>Copies no range.</summary>
    public static KeyPermissions Union(IEnumerable<KeyPermissions> parts) => new([.. parts.SelectMany(part => part.lists)]);

    /// <summary>Whether every key of the range is permitted; for an empty range, whether its bounds are.</summary>
    public bool Cover(KeyRange range)
    {
        for (var from = range.From; TryFindEnd(from.Span, out var end); from = end)
        {
            // No other key lies between a key and the next possible one, so a single key below the end is covered.
            if (end.IsEmpty || range.End is not { } asked || (!asked.IsEmpty && asked.Span.SequenceCompareTo(end.Span) <= 0))
                return true;
        }

        return false;
    }

    /// <summary>The permitted parts of a range, in order.</summary>
    public IReadOnlyList<KeyRange> Within(KeyRange range)
    {
        var (from, end) = Whole(range);
        var merged = lists.Length <= 1 ? this : Of(lists.SelectMany(ranges => ranges).Select(one => new KeyRange(one.From, one.End)));
        return [.. merged.lists.SelectMany(ranges => ranges)
            .Select(one => (
                From: one.From.Span.SequenceCompareTo(from.Span) > 0 ? one.From : from, End: IsLater(one.End, end) ? end : one.End))
            .Where(part => part.End.IsEmpty || part.From.Span.SequenceCompareTo(part.End.Span) < 0)
            .Select(part => new KeyRange(part.From, part.End))];
    }

    /// <summary>Finds the end of a permitted range that contains a key; false if the key is not permitted.</summary>
    public bool TryFindEnd(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> end)
    {
        foreach (var ranges in lists)
        {
            if (TryFindEnd(ranges, from, out end))
                return true;
        }

        end = default;
        return false;
    }

    private static bool TryFindEnd(RangeList ranges, ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> end)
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
