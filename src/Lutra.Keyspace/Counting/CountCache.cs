using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Counting;

/// <summary>
/// Remembers how many keys follow the pages that were read lately, so that a reader of a large range, page by page at one revision, does not
/// have the rest counted again for each page. Thread-safe.
/// </summary>
internal sealed class CountCache(ulong clearedAt)
{
    private const int CountsMax = 64;
    private const int KeyBytesMax = 1024;

    private readonly Lock gate = new();
    private readonly Known[] known = new Known[CountsMax];
    private int next;

    /// <summary>Identifies the history; see <see cref="StateRecord.ClearedAt"/>.</summary>
    public ulong ClearedAt => clearedAt;

    /// <summary>The number of live keys from <paramref name="from"/> to before <paramref name="end"/>, or null.</summary>
    /// <param name="end">Empty: the end of the store.</param>
    public long? Find(long revision, ReadOnlySpan<byte> from, ReadOnlySpan<byte> end)
    {
        lock (gate)
        {
            foreach (ref readonly var one in known.AsSpan())
            {
                if (one.Revision == revision && from.SequenceEqual(one.From) && end.SequenceEqual(one.End))
                    return one.Count;
            }
        }

        return null;
    }

    public void Add(long revision, byte[] from, ReadOnlyMemory<byte> end, long count)
    {
        if (from.Length > KeyBytesMax || end.Length > KeyBytesMax)
            return;
        lock (gate)
        {
            known[next] = new Known(revision, from, end.ToArray(), count);
            next = (next + 1) % CountsMax;
        }
    }

    private readonly record struct Known(long Revision, byte[]? From, byte[]? End, long Count);
}
