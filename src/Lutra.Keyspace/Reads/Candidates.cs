using System.Collections.Immutable;

namespace Lutra.Keyspace;

/// <summary>
/// Collects the keys of a response. In key order it stops at the limit. In another order it sorts and truncates the candidates whenever
/// there are twice as many as the limit, which bounds the memory of every sort.
/// </summary>
/// <param name="receiver">Gets the keys; null: the result has them.</param>
internal sealed class Candidates(RangeOperation range, long responseBytesMax, IKeyReceiver? receiver)
{
    // With a small limit the candidates would be sorted too often.
    private const int SortedAtOnceMin = 16;

    private readonly List<KeyValue> found = [];
    private readonly bool isInKeyOrder = range.Sort == SortTarget.Key && !range.Descending;
    private readonly Comparison<KeyValue> order = SortOrder.For(range.Sort, range.Descending);
    private long passedOn;
    private long foundBytes;
    private bool isCut;

    // A sort by value needs the values even if the response omits them.
    private readonly bool withValue = !range.KeysOnly || range.Sort == SortTarget.Value;

    /// <summary>No later key can belong to the response; each would only set <c>more</c>.</summary>
    public bool IsFull => isInKeyOrder && range.Limit > 0 && Count >= range.Limit && !RevisionFilter.IsSet(range);

    private long Count => found.Count + passedOn;

    /// <summary>Marks the response as incomplete.</summary>
    public void CutOff() => isCut = true;

    public bool Takes(in KeyVersion version)
    {
        if (!RevisionFilter.Passes(range, version))
            return false;
        if (!isInKeyOrder || range.Limit == 0 || Count < range.Limit)
            return true;
        isCut = true;
        return false;
    }

    public void Add(ReadOnlySpan<byte> key, in KeyVersion version)
    {
        foundBytes += SizeBytes(key.Length, withValue ? version.Value.Length : 0);
        if (isInKeyOrder && receiver is not null)
        {
            receiver.Add(version.ToFoundKey(key, withValue));
            passedOn++;
        }
        else
        {
            found.Add(version.ToKeyValue(key, withValue));
        }

        if (!isInKeyOrder && range.Limit > 0 && found.Count / 2 >= Math.Max(range.Limit, SortedAtOnceMin))
            Cut();
        if (foundBytes <= responseBytesMax)
            return;
        if (!isInKeyOrder && range.Limit > 0 && found.Count > range.Limit)
            Cut();
        if (foundBytes > responseBytesMax)
            throw TooLarge(responseBytesMax);
    }

    public ImmutableArray<KeyValue> Take(out bool more)
    {
        if (!isInKeyOrder)
            Cut();
        more = isCut;
        if (range.KeysOnly && withValue)
        {
            for (var i = 0; i < found.Count; i++)
                found[i] = found[i] with { Value = ReadOnlyMemory<byte>.Empty };
        }

        if (receiver is null)
            return [.. found];
        foreach (var keyValue in found)
            receiver.Add(FoundKey.Of(keyValue));
        return [];
    }

    private static long SizeBytes(int keyBytes, int valueBytes) => (long)keyBytes + valueBytes + KeyspaceLimits.KeyValueOverheadBytes;

    private static LutraException TooLarge(long responseBytesMax) => new(
        LutraError.TooLarge, $"The response is larger than {responseBytesMax} bytes. Set a limit and read the range in pages.");

    private void Cut()
    {
        found.Sort(order);
        if (range.Limit == 0 || found.Count <= range.Limit)
            return;
        var limit = (int)range.Limit;
        for (var i = limit; i < found.Count; i++)
            foundBytes -= SizeBytes(found[i].Key.Length, found[i].Value.Length);
        found.RemoveRange(limit, found.Count - limit);
        isCut = true;
    }
}

/// <summary>
/// The sort orders of a response. Equal elements are sorted by key ascending in both directions, so the order is deterministic.
/// </summary>
internal static class SortOrder
{
    public static Comparison<KeyValue> For(SortTarget target, bool descending)
    {
        Comparison<KeyValue> ascending = target switch
        {
            SortTarget.Key => ByKey,
            SortTarget.Version => (x, y) => x.Version.CompareTo(y.Version),
            SortTarget.CreateRevision => (x, y) => x.CreateRevision.CompareTo(y.CreateRevision),
            SortTarget.ModRevision => (x, y) => x.ModRevision.CompareTo(y.ModRevision),
            SortTarget.Value => (x, y) => x.Value.Span.SequenceCompareTo(y.Value.Span),
            _ => throw new ArgumentOutOfRangeException(nameof(target), target, "Unknown sort target."),
        };
        return descending ? (x, y) => Or(ascending(y, x), x, y) : (x, y) => Or(ascending(x, y), x, y);
    }

    private static int ByKey(KeyValue x, KeyValue y) => x.Key.Span.SequenceCompareTo(y.Key.Span);

    private static int Or(int order, KeyValue x, KeyValue y) => order != 0 ? order : ByKey(x, y);
}
