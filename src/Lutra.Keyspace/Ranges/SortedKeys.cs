using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Ranges;

/// <summary>
/// Finds the first keys of a range in another order than that of the tables. A scan keeps as many as the limit and the memory allow, without
/// their values, and the next scan continues after them.
/// </summary>
internal sealed class SortedKeys
{
    private const int SortCost = 2;

    private readonly Comparison<KeyValue> order;
    private readonly bool needsValues;
    private readonly PriorityQueue<KeyValue, KeyValue> lastFirst;
    private readonly Stack<KeyValue> ordered = new();

    // The scan takes the keys between LastReturned and this one.
    private KeyValue? firstCut;
    private long heldBytes;
    private long returnedBytes;

    public SortedKeys(RangeOperation range)
    {
        order = SortOrder.For(range.Sort, range.Descending);
        needsValues = range.Sort == SortTarget.Value;
        lastFirst = new(Comparer<KeyValue>.Create((x, y) => order(y, x)));
    }

    public long PeakBytes { get; private set; }

    /// <summary>Whether the scan has ended, and its keys are being sorted or returned.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the scan found more keys than it kept.</summary>
    public bool IsCut => firstCut is not null;

    public KeyValue? LastReturned { get; private set; }

    public KeyValue? Next => ordered.TryPeek(out var next) ? next : null;

    public void Add(ReadOnlySpan<byte> key, in KeyVersion version, long keysMax, long bytesMax)
    {
        var found = version.ToKeyValue(key, needsValues);
        if ((LastReturned is not null && order(found, LastReturned) <= 0) || (firstCut is not null && order(found, firstCut) > 0))
            return;
        lastFirst.Enqueue(found, found);
        heldBytes += KeyCollector.SizeBytes(FoundKey.Of(found));
        while (lastFirst.Count > keysMax || (heldBytes > bytesMax && lastFirst.Count > 1))
        {
            firstCut = lastFirst.Dequeue();
            heldBytes -= KeyCollector.SizeBytes(FoundKey.Of(firstCut));
        }

        PeakBytes = Math.Max(PeakBytes, heldBytes);
    }

    /// <summary>Ends the scan and sorts its keys. Returns false if the budget did not suffice.</summary>
    public bool Sort(ref long budget)
    {
        IsComplete = true;
        for (; budget > 0 && lastFirst.Count > 0; budget -= SortCost)
            ordered.Push(lastFirst.Dequeue());
        return lastFirst.Count == 0;
    }

    /// <exception cref="LutraException">The result would take too many scans.</exception>
    public void Advance()
    {
        LastReturned = ordered.Pop();
        returnedBytes += KeyCollector.SizeBytes(FoundKey.Of(LastReturned));
        if (returnedBytes > KeyspaceLimits.ResponseBytesMax)
            throw KeyCollector.TooLarge(KeyspaceLimits.ResponseBytesMax);
    }

    public void BeginScan()
    {
        (IsComplete, firstCut, heldBytes) = (false, null, 0);
        lastFirst.Clear();
        lastFirst.TrimExcess();
        ordered.Clear();
        ordered.TrimExcess();
    }

    public void Rewind()
    {
        BeginScan();
        (LastReturned, returnedBytes) = (null, 0);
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
