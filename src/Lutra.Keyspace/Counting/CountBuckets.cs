using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Counting;

/// <summary>The mutable counts. Publishing them as <see cref="KeyCounts"/> copies only the changed pages. Not thread-safe.</summary>
internal sealed class CountBuckets
{
    private readonly int bucketKeys;
    private readonly SortedSet<int> overfull = [];
    private byte[][] starts;
    private int[][] pages;
    private bool[] isOwn;
    private KeyCounts? shown;

    public CountBuckets(byte[][] starts, List<int> counts, int bucketKeys)
    {
        this.bucketKeys = bucketKeys;
        this.starts = starts;
        pages = PagesOf(counts);
        isOwn = new bool[pages.Length];
    }

    /// <summary>Some buckets have too many keys.</summary>
    public bool IsOverfull => overfull.Count > 0;

    /// <summary>The index of the bucket that contains a key.</summary>
    public static int Find(byte[][] starts, ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, starts.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (key.SequenceCompareTo(starts[middle]) < 0)
                high = middle - 1;
            else
                low = middle;
        }

        return low;
    }

    public void Change(ReadOnlySpan<byte> key, int by)
    {
        var bucket = Find(starts, key);
        var page = bucket / KeyCounts.PageBuckets;
        if (!isOwn[page])
        {
            pages[page] = [.. pages[page]];
            isOwn[page] = true;
        }

        shown = null;
        var now = pages[page][bucket % KeyCounts.PageBuckets] += by;
        Invariant.Holds(now >= 0, "A bucket's key count must not be negative.");
        if (now > 2 * bucketKeys)
            overfull.Add(bucket);
    }

    /// <summary>The current counts.</summary>
    public KeyCounts Show()
    {
        if (shown is not null)
            return shown;
        Array.Clear(isOwn);
        return shown = new KeyCounts(starts, [.. pages]);
    }

    /// <summary>Splits buckets with too many keys, so that no count has to read many, and drops those that a queue has emptied.</summary>
    /// <param name="view">A view of the counted state.</param>
    public void SplitOverfull(TableView view, long revision)
    {
        List<byte[]> newStarts = [];
        List<int> newCounts = [];
        for (var bucket = 0; bucket < starts.Length; bucket++)
        {
            var end = bucket + 1 < starts.Length ? starts[bucket + 1] : [];
            var count = pages[bucket / KeyCounts.PageBuckets][bucket % KeyCounts.PageBuckets];
            if (overfull.Contains(bucket))
            {
                KeyspaceCoverage.BucketSplit.Hit();
                newStarts.Add(starts[bucket]);
                newCounts.Add(0);
                Cut(new LiveKeyCursor(view, new KeyRange(starts[bucket], end), revision), newStarts, newCounts, bucketKeys);
            }
            else if (count > 0 || bucket == 0)
            {
                newStarts.Add(starts[bucket]);
                newCounts.Add(count);
            }
        }

        overfull.Clear();
        starts = [.. newStarts];
        pages = PagesOf(newCounts);
        isOwn = new bool[pages.Length];
        shown = null;
    }

    /// <summary>Adds the keys of a walk to the last bucket, and begins another whenever that is full.</summary>
    public static void Cut(LiveKeyCursor walk, List<byte[]> starts, List<int> counts, int bucketKeys)
    {
        while (walk.MoveNextKey())
        {
            if (counts[^1] == bucketKeys)
            {
                starts.Add(walk.Key.ToArray());
                counts.Add(0);
            }

            counts[^1]++;
        }
    }

    private static int[][] PagesOf(List<int> counts) => [.. counts.Chunk(KeyCounts.PageBuckets)];
}
