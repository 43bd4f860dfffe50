using Lutra.Keyspace.Layout;
using Lutra.Raft;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Counting;

/// <summary>Spares a cursor reading the keys that are not part of its response, if their number is known.</summary>
/// <param name="applied">The position of <paramref name="state"/>.</param>
/// <param name="at">The revision to count at.</param>
/// <param name="pinNewest">Pins the newest view, to build counts that are missing.</param>
internal sealed class RangeCounter(KeyCounter counter, LogPosition applied, KeyRange range, long at, StateRecord state, Func<TableView> pinNewest)
{
    private readonly byte[] end = range.End!.Value.ToArray();
    private readonly byte[] start = range.From.ToArray();
    private readonly CountCache known = counter.CacheOf(state);
    private KeyCounts? newest = at == state.Revision ? counter.At(applied) : null;
    private long? total;
    private byte[] first = [];

    // The first key after the response, and the number of keys before it.
    private (byte[] From, long Before)? rest;

    /// <summary>The number of keys that were read only to count them.</summary>
    public long Walked { get; private set; }

    /// <summary>Whether the cursor is to call <see cref="Build"/> before it continues.</summary>
    public bool MustBuild { get; private set; }

    /// <inheritdoc cref="KeyCounter.Build"/>
    public void Build(ref long budget)
    {
        MustBuild = counter.Build(pinNewest, ref budget);
        newest = counter.At(applied);
    }

    /// <summary>Asks for the counts to be built if they are missing, and the range has so many keys that it should be divided.</summary>
    public void NeedBuckets(long count) => MustBuild = count >= counter.FarKeys && counter.Latest is null;

    /// <summary>Like <see cref="KeyCounts.BucketBefore"/>, but for any recent state. Null without counts.</summary>
    public byte[]? BucketBefore(ReadOnlySpan<byte> key) => counter.Latest?.BucketBefore(key);

    /// <param name="key">The first live key of the range.</param>
    public void Begin(ReadOnlySpan<byte> key)
    {
        first = key.ToArray();
        total = start is [] or [0] && end.Length == 0 && at == state.Revision ? state.Keys
            : newest is null ? known.Find(at, first, end) : null;
    }

    /// <summary>Called for each key after the response until it returns the number of keys in the range.</summary>
    /// <param name="before">The number of keys before this one.</param>
    public long? Total(TableView view, ReadOnlySpan<byte> key, long before)
    {
        rest ??= (key.ToArray(), before);
        MustBuild |= total is null && newest is null && ++Walked == counter.FarKeys && at == state.Revision;
        return total ?? before + newest?.Between(view, at, key.ToArray(), end);
    }

    /// <summary>Remembers a large count for the next page.</summary>
    public void End(long count)
    {
        if (rest is var (from, before) && count - before >= counter.FarKeys)
            known.Add(at, from, end, count - before);
        rest = null;
    }

    /// <summary>The same for a page in descending order.</summary>
    /// <param name="before">The number of keys before the page's last key.</param>
    public void EndBackwards(ReadOnlyMemory<byte> last, long before)
    {
        if (before >= counter.FarKeys)
            known.Add(at, first, last, before);
    }
}
