using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Counting;

/// <summary>
/// Lets a read count the keys of a large range without reading them all. The key space is divided into buckets of neighbouring keys, and
/// the number of live keys in each bucket is kept in memory. A count reads only the buckets at the two ends of its range, and adds the
/// numbers of those in between. Nothing is stored or replicated: without buckets, a read gets the same result by reading every key.
/// </summary>
/// <remarks>
/// <para>
/// Most stores never need buckets, so they are built only after a read has had to count many keys one by one. Readers build them in slices,
/// at one fixed revision, while the applier goes on writing and records each key that it creates or deletes. The applier then takes the
/// buckets over, replays that record, and keeps them current from there on.
/// </para>
/// <para>
/// Three invariants hold. Counts are published for one log position, and used only with a view of that position. A build begins only on a
/// view that contains every change which the applier has not recorded. Whatever changes keys without calling <see cref="Changed"/>, such as
/// a state transfer, drops all counts.
/// </para>
/// <para>
/// For example, a reader begins to build at entry 100 and finds 512 keys in a bucket. Meanwhile entry 101 deletes one of them. The reader
/// publishes 512 for position 100, and the applier publishes 511 for position 101.
/// </para>
/// </remarks>
/// <param name="bucketKeys">The approximate number of keys in a bucket. A count reads at most a few times as many.</param>
internal sealed class KeyCounter(int bucketKeys)
{
    public const int BucketKeysDefault = 512;

    /// <summary>A reader that had to count this many buckets' keys one by one builds the counts.</summary>
    private const int FarBuckets = 8;

    /// <summary>Older counts are kept for readers with slightly older views.</summary>
    private const int ShownMax = 4;

    private readonly StageOnly applierOnly = new(StageOnly.Applier);
    private readonly Lock buildGate = new();
    private CountBuild? building;
    private CountBuckets? buckets;
    private Shown[] shown = [];
    private ulong lastChange;
    private CountCache? cache;

    public long FarKeys => (long)bucketKeys * FarBuckets;

    /// <summary>The counts of a recent state, or null. Thread-safe.</summary>
    public KeyCounts? Latest => Volatile.Read(ref shown) is [.., var last] ? last.Counts : null;

    /// <summary>What readers have counted in the history of a state. Thread-safe.</summary>
    public CountCache CacheOf(in StateRecord state)
    {
        if (Volatile.Read(ref cache) is not { } found || found.ClearedAt != state.ClearedAt)
            Volatile.Write(ref cache, found = new CountCache(state.ClearedAt));
        return found;
    }

    /// <summary>The counts of the state at <paramref name="applied"/>, or null. Thread-safe.</summary>
    public KeyCounts? At(LogPosition applied)
    {
        var now = Volatile.Read(ref shown);
        for (var at = now.Length - 1; at >= 0; at--)
        {
            if (now[at].Applied == applied)
                return now[at].Counts;
        }

        return null;
    }

    /// <summary>Builds one slice of the counts. What one reader has left is continued by the next. Thread-safe.</summary>
    /// <param name="pin">Pins the newest view.</param>
    /// <returns>True if more remains; false if the counts exist, cannot be built now, or another reader is building them.</returns>
    public bool Build(Func<TableView> pin, ref long budget)
    {
        if (!buildGate.TryEnter())
            return false;
        try
        {
            var build = Volatile.Read(ref building);
            if (Volatile.Read(ref buckets) is not null || build?.Built is not null)
                return false;
            if (build is null)
                Interlocked.Exchange(ref building, build = new CountBuild(bucketKeys));

            // The applier records every change since the exchange, which is a fence; the first view must contain the ones before.
            var unseen = Volatile.Read(ref lastChange);
            RaceWindow.Here();
            using var view = pin();
            if (!build.CanRead(view, unseen))
            {
                Interlocked.CompareExchange(ref building, null, build);
                return false;
            }

            if (build.Read(view, ref budget) is not { } built)
                return true;
            KeyspaceCoverage.KeysCounted.Hit();

            // Published here, because the applier publishes only when somebody writes.
            Volatile.Write(ref shown, [new Shown(build.Position, built.Show())]);
            build.Finish(built);
            return false;
        }
        finally
        {
            buildGate.Exit();
        }
    }

    /// <summary>The entry at <paramref name="index"/> created (1) or deleted (-1) a key. Applier only.</summary>
    public void Changed(ReadOnlySpan<byte> key, int by, ulong index)
    {
        applierOnly.Check();
        Volatile.Write(ref lastChange, index);
        Interlocked.MemoryBarrier();
        TakeOver();
        if (buckets is not null)
            buckets.Change(key, by);
        else
            Volatile.Read(ref building)?.Note(key, by, index);
    }

    /// <summary>Publishes the counts just before the state at <paramref name="applied"/> is published. Applier only.</summary>
    public void Publishing(LogPosition applied)
    {
        applierOnly.Check();
        TakeOver();
        if (buckets is null)
            return;
        var before = shown;
        Rule.Holds(before is not [.., var last] || last.Applied.Index <= applied.Index, "Counts are published in the order of the log.");
        Volatile.Write(ref shown, [.. before[Math.Max(0, before.Length + 1 - ShownMax)..], new Shown(applied, buckets.Show())]);
    }

    /// <summary>Splits large buckets after the state was published. Applier only.</summary>
    public void Published(Func<TableView> pin, long revision)
    {
        applierOnly.Check();
        if (buckets is not { IsOverfull: true })
            return;
        using var view = pin();
        buckets.SplitOverfull(view, revision);
    }

    /// <summary>
    /// Drops the counts, because the entry at <paramref name="index"/> publishes changes that were not noted. Applier only.
    /// </summary>
    public void Invalidate(ulong index)
    {
        applierOnly.Check();
        Volatile.Write(ref lastChange, index);
        Interlocked.MemoryBarrier();
        Reset();
    }

    /// <summary>Drops the counts, because another state was installed. Applier only.</summary>
    public void Reset()
    {
        applierOnly.Check();
        buckets = null;
        Volatile.Write(ref building, null);
        Volatile.Write(ref shown, []);
        Volatile.Write(ref cache, null);
    }

    private void TakeOver()
    {
        if (buckets is not null || Volatile.Read(ref building) is not { } finished || finished.Built is not { } built)
            return;
        if (finished.Replay(built))
            Volatile.Write(ref buckets, built);
        else
            Volatile.Write(ref shown, []);
        Volatile.Write(ref building, null);
    }

    private sealed record Shown(LogPosition Applied, KeyCounts Counts);
}
