using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Counting;

/// <summary>
/// The number of live keys in each bucket of the key space, at one state. To count a range, it reads the keys of the first and last bucket
/// and adds the counts in between. Immutable.
/// </summary>
/// <param name="starts">The lower bound of each bucket, ascending; the first is the empty key.</param>
/// <param name="pages">The counts, <see cref="PageBuckets"/> per page.</param>
internal sealed class KeyCounts(byte[][] starts, int[][] pages)
{
    public const int PageBuckets = 256;

    /// <summary>Counts the live keys from <paramref name="from"/> to before <paramref name="end"/>.</summary>
    /// <param name="view">A view of the counted state.</param>
    /// <param name="end">Empty: the end of the store.</param>
    public long Between(TableView view, long revision, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> end)
    {
        if (!end.IsEmpty && end.Span.SequenceCompareTo(from.Span) <= 0)
            return 0;
        var first = BucketOf(from.Span);
        var last = end.IsEmpty ? starts.Length : BucketOf(end.Span);
        if (first == last)
            return Walk(view, revision, from, end);
        var count = Walk(view, revision, from, first + 1 < starts.Length ? starts[first + 1] : ReadOnlyMemory<byte>.Empty);
        for (var bucket = first + 1; bucket < last; bucket++)
            count += CountOf(bucket);
        return last < starts.Length ? count + Walk(view, revision, starts[last], end) : count;
    }

    /// <summary>The start of the last bucket that begins before <paramref name="end"/> and has keys; otherwise the empty key.</summary>
    /// <param name="end">Empty: the end of the store.</param>
    public byte[] BucketBefore(ReadOnlySpan<byte> end)
    {
        var bucket = end.IsEmpty ? starts.Length - 1 : BucketOf(end);
        while (bucket > 0 && (CountOf(bucket) == 0 || end.SequenceEqual(starts[bucket])))
            bucket--;
        return starts[bucket];
    }

    private int CountOf(int bucket) => pages[bucket / PageBuckets][bucket % PageBuckets];

    private int BucketOf(ReadOnlySpan<byte> key) => CountBuckets.Find(starts, key);

    private static long Walk(TableView view, long revision, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> end) =>
        !end.IsEmpty && end.Span.SequenceEqual(from.Span) ? 0 : new LiveKeyCursor(view, new KeyRange(from, end), revision).CountRest();
}
