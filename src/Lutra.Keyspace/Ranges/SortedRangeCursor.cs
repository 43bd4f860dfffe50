using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Ranges;

/// <summary>
/// Reads a range in another order than that of the tables. It scans a window of the range, sorts its keys, and returns them. The window is
/// the whole range, except in descending order of keys: there the buckets of the <see cref="KeyCounts"/> are the windows, the last first.
/// </summary>
internal sealed class SortedRangeCursor : ResultCursor
{
    private readonly RangeOperation range;
    private readonly ReadPoint at;
    private readonly bool isFiltered;
    private readonly SortedKeys keys;

    // Both null unless it reads backwards. It then may not visit every key, so it counts them first.
    private readonly RangeCounter? counter;
    private readonly RangeCursor? counting;

    // Null before the first scan.
    private KeyRange? window;
    private ReadOnlyMemory<byte> next;
    private long seen;
    private long returned;
    private long? count;

    /// <param name="counter">Null to scan the whole range in every order.</param>
    public SortedRangeCursor(RangeOperation range, ReadPoint at, RangeCounter? counter)
    {
        // A copy, because the request's memory is released while the cursor pauses.
        this.range = range with { Range = new KeyRange(range.Range.From.ToArray(), range.Range.End!.Value.ToArray()) };
        this.at = at;
        isFiltered = RevisionFilter.IsSet(range);
        keys = new SortedKeys(range);
        if (range.Sort != SortTarget.Key || counter is null)
            return;
        this.counter = counter;
        counting = new RangeCursor(range with { CountOnly = true }, at, counter);
    }

    /// <inheritdoc cref="RangeCursor.Count"/>
    public long Count => count ?? 0;

    /// <inheritdoc cref="RangeCursor.More"/>
    public bool More { get; private set; }

    public override long PeakBytes => keys.PeakBytes;

    /// <summary>The values are looked up in the order of the response.</summary>
    public override bool IsScattered => keys.IsComplete && !range.KeysOnly && range.Sort != SortTarget.Key;

    private bool IsFull => range.Limit > 0 && returned == range.Limit;

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        if (counting is { IsDone: false })
            CountFirst(counting, view, ref budget);
        else if (counter is { MustBuild: true })
            counter.Build(ref budget);
        else if ((keys.IsComplete || Scan(view, ref budget, memoryBytesMax)) && keys.Sort(ref budget) && Return(view, sink, ref budget))
            EndScan();
    }

    public override void Rewind()
    {
        (window, seen, returned, IsDone) = (null, 0, 0, false);
        keys.Rewind();
    }

    private void CountFirst(RangeCursor cursor, TableView view, ref long budget)
    {
        cursor.Read(view, DiscardingSink.Instance, ref budget, memoryBytesMax: 0);
        if (!cursor.IsDone)
            return;
        count = cursor.Count;
        counter!.NeedBuckets(cursor.Count);
    }

    /// <returns>False if it paused before the end of the window.</returns>
    private bool Scan(TableView view, ref long budget, long memoryBytesMax)
    {
        if (window is null)
            BeginScan(WindowBefore(range.Range.End!.Value));
        var keysMax = range.Limit > 0 ? range.Limit - returned : long.MaxValue;
        var walk = new LiveKeyCursor(view, window!.Value with { From = next }, at) { Budget = budget - ReadPoint.LookupCost };
        for (; walk.MoveNext(withValue: range.Sort == SortTarget.Value); seen++)
        {
            if (!isFiltered || RevisionFilter.Passes(range, walk.Version))
                keys.Add(walk.Key, walk.Version, keysMax, memoryBytesMax);
        }

        budget = walk.Budget;
        if (walk.IsPaused)
            next = walk.Key.ToArray();
        else
            count ??= seen;
        return !walk.IsPaused;
    }

    /// <returns>False if it paused before the last key of the scan.</returns>
    private bool Return(TableView view, IKeySink sink, ref long budget)
    {
        for (; keys.Next is { } key; keys.Advance(), returned++)
        {
            if (budget-- <= 0)
                return false;
            var isAdded = range.KeysOnly
                ? sink.TryAdd(FoundKey.Of(key) with { Value = [] })
                : at.Find(view, [TableKeys.User, .. key.Key.Span], ValuePart.All, ref budget)!.Value.TryAddTo(sink, key.Key.Span, true);
            if (!isAdded)
                return false;
        }

        return true;
    }

    private void EndScan()
    {
        var scanned = window!.Value;
        More = IsFull && keys.IsCut;
        IsDone = More || (!keys.IsCut && scanned.From.Span.SequenceEqual(range.Range.From.Span));
        if (More && !isFiltered)
            counter?.EndBackwards(keys.LastReturned!.Key, Count - returned);

        // Keys that did not fit in memory are found by another scan of the same window.
        BeginScan(keys.IsCut || IsDone ? scanned : WindowBefore(scanned.From));
    }

    private void BeginScan(KeyRange part)
    {
        (window, next) = (part, part.From);
        keys.BeginScan();
    }

    private KeyRange WindowBefore(ReadOnlyMemory<byte> end) =>
        counter?.BucketBefore(end.Span) is { } start && start.AsSpan().SequenceCompareTo(range.Range.From.Span) > 0
            ? new KeyRange(start, end)
            : new KeyRange(range.Range.From, end);
}
