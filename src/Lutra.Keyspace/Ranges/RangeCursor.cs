using Lutra.Keyspace.Counting;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Ranges;

/// <summary>
/// Reads a range in ascending order of keys at one point in history, in the same steps as etcd: count, filter by revision, limit, omit
/// values.
/// </summary>
internal sealed class RangeCursor : ResultCursor
{
    private readonly RangeOperation range;
    private readonly ReadPoint at;
    private readonly bool isFiltered;
    private readonly RangeCounter? counter;

    // Copies, because the request's memory is released while the cursor pauses. The first begins with the tables' prefix.
    private readonly byte[] from;
    private readonly ReadOnlyMemory<byte>? end;

    private ReadOnlyMemory<byte> next;
    private long seen;
    private long returned;
    private long? count;

    /// <param name="counter">Null to count the keys one by one.</param>
    public RangeCursor(RangeOperation range, ReadPoint at, RangeCounter? counter = null)
    {
        (this.range, this.at, this.counter) = (range with { Range = default }, at, counter);
        from = [TableKeys.User, .. range.Range.From.Span];
        next = from.AsMemory(1);
        isFiltered = RevisionFilter.IsSet(range);
        if (range.Range.End is { } last)
            end = last.ToArray();
    }

    /// <summary>The cursor for the order that a range asks for.</summary>
    /// <param name="counter">Null to count the keys one by one.</param>
    public static ResultCursor Open(RangeOperation range, ReadPoint at, RangeCounter? counter = null) =>
        !range.Range.IsSingleKey && !range.CountOnly && (range.Sort != SortTarget.Key || range.Descending)
            ? new SortedRangeCursor(range, at, counter)
            : new RangeCursor(range, at, counter);

    public bool IsSingleKey => end is null;

    /// <summary>The number of keys in the range, regardless of limit and filters. Known once the cursor has been done.</summary>
    public long Count => count ?? 0;

    /// <summary>Whether the limit cut off keys. Known with <see cref="Count"/>.</summary>
    public bool More { get; private set; }

    private bool IsFull => range.Limit > 0 && returned == range.Limit;

    // With a filter, versions are read beyond the limit until one passes, because only that one sets More.
    private bool OnlyCounts => range.CountOnly || (IsFull && (More || !isFiltered));

    private bool ScansValues => !range.KeysOnly && !IsFull;

    private ValuePart Part => range.KeysOnly || range.CountOnly ? ValuePart.Head : ValuePart.All;

    public override CacheProbe? Probe() => IsSingleKey ? CacheProbes.OfKey(next.Span, at.Revision, Part) : null;

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        if (IsSingleKey)
            ReadSingle(view, sink, ref budget);
        else if (counter is { MustBuild: true })
            counter.Build(ref budget);
        else
            IsDone = Scan(view, sink, ref budget);
    }

    public override void Rewind() => (next, seen, returned, IsDone) = (from.AsMemory(1), 0, 0, false);

    private void ReadSingle(TableView view, IKeySink sink, ref long budget)
    {
        var found = at.Find(view, from, Part, ref budget);
        count = found is null ? 0 : 1;
        IsDone = found is not { } version || range.CountOnly || !RevisionFilter.Passes(range, version)
            || version.TryAddTo(sink, next.Span, withValue: !range.KeysOnly);
    }

    /// <returns>False if it paused before the end of the range.</returns>
    private bool Scan(TableView view, IKeySink sink, ref long budget)
    {
        var walk = new LiveKeyCursor(view, new KeyRange(next, end), at) { Budget = budget - ReadPoint.LookupCost };
        var isInterrupted = false;
        for (bool onlyCounts; (onlyCounts = OnlyCounts) ? walk.MoveNextKey() : walk.MoveNext(ScansValues); seen++)
        {
            if (seen == 0)
                counter?.Begin(walk.Key);
            if (onlyCounts)
            {
                More = !range.CountOnly;
                count ??= counter?.Total(view, walk.Key, before: seen);
                isInterrupted = counter is { MustBuild: true };
                if (count is not null || isInterrupted)
                    break;
            }
            else if (!Offer(walk, sink))
            {
                isInterrupted = true;
                break;
            }
        }

        budget = walk.Budget;
        if (isInterrupted || walk.IsPaused)
        {
            next = walk.Key.ToArray();
            return false;
        }

        count ??= seen;
        counter?.End(count.Value);
        return true;
    }

    private bool Offer(LiveKeyCursor walk, IKeySink sink)
    {
        var version = walk.Version;
        if (isFiltered && !RevisionFilter.Passes(range, version))
            return true;
        if (IsFull)
            More = true;
        else if (version.TryAddTo(sink, walk.Key, withValue: !range.KeysOnly))
            returned++;
        else
            return false;
        return true;
    }
}
