using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Counting;

/// <summary>
/// Remembers how many keys follow the pages that were read lately, so that a reader of a large range, page by page at one revision, does not
/// have the rest counted again for each page. Thread-safe.
/// </summary>
internal sealed class CountCache(ulong clearedAt)
{
    // Each reader needs one count, so this is enough for thousands of them.
    private const int SizeBytesMax = 1024 * 1024;
    private const int OverheadBytes = 160;
    private const int KeyBytesMax = 1024;

    private readonly Lock gate = new();

    // Under the gate. The queue has the same ranges as the dictionary, oldest first, and the size is their sum.
    private readonly Dictionary<CountedRange, long> counts = [];
    private readonly Queue<CountedRange> ranges = new();
    private int sizeBytes;

    /// <summary>Identifies the history; see <see cref="StateRecord.ClearedAt"/>.</summary>
    public ulong ClearedAt => clearedAt;

    /// <summary>The number of live keys from <paramref name="from"/> to before <paramref name="end"/>, or null.</summary>
    /// <param name="end">Empty: the end of the store.</param>
    public long? Find(long revision, byte[] from, byte[] end)
    {
        lock (gate)
            return counts.TryGetValue(new(revision, new KeyRange(from, end)), out var count) ? count : null;
    }

    public void Add(long revision, byte[] from, ReadOnlyMemory<byte> end, long count)
    {
        if (from.Length > KeyBytesMax || end.Length > KeyBytesMax)
            return;
        var range = new CountedRange(revision, new KeyRange(from, end.ToArray()));
        lock (gate)
        {
            if (!counts.TryAdd(range, count))
                return;
            ranges.Enqueue(range);
            sizeBytes += range.SizeBytes;
            while (sizeBytes > SizeBytesMax)
            {
                var oldest = ranges.Dequeue();
                counts.Remove(oldest);
                sizeBytes -= oldest.SizeBytes;
            }
        }
    }

    private readonly record struct CountedRange(long Revision, KeyRange Keys)
    {
        public int SizeBytes => OverheadBytes + Keys.From.Length + Keys.End!.Value.Length;
    }
}
