using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Skipping;

namespace Lutra.Storage.Tables.Reading;

/// <summary>A consistent view of the whole store, for one thread at a time.</summary>
/// <remarks>
/// An ordinary view returns values in the block cache's memory, so the cache can reuse nothing that it evicts until the view ends.
/// A detached view is for long work, and returns no such memory: its cursors bypass the cache, and its lookups copy their results.
/// A renewable view is for work that is mostly short but may be long: it reads through the cache, and lets go of its memory now and then.
/// </remarks>
internal sealed class TableView : IDisposable
{
    private readonly uint visible;
    private readonly long sequence;
    private readonly GapIndex gaps;
    private readonly BlockCache cache;
    private readonly TableMaintenance maintenance;

    // Null if the view is detached.
    private long? epoch;
    private TableVersion? version;

    // Null unless the view is renewable: what the cache had evicted when the view was last renewed.
    private long? evictedBefore;

    // The only cursor of a renewable view that may still be used.
    private KeyCursor? latest;

    /// <param name="state">The view releases its version.</param>
    internal TableView(Published state, GapIndex gaps, BlockCache cache, TableMaintenance maintenance, bool isDetached = false)
    {
        (version, visible, Applied, sequence) = state;
        this.gaps = gaps;
        this.cache = cache;
        this.maintenance = maintenance;
        epoch = isDetached ? null : cache.Enter();
    }

    /// <summary>The log position of this view.</summary>
    public LogPosition Applied { get; }

    internal Table[] Tables => Attached.Tables;

    internal TableRun[] Runs => Attached.Runs;

    internal int RunCount => Held.Runs.Length;

    internal long TableBytes => Held.Tables.Sum(table => table.Record.LengthBytes);

    internal long TableEntries => Held.Tables.Sum(table => table.Footer.EntryCount);

    private TableVersion Held => version ?? throw new ObjectDisposedException(nameof(TableView));

    /// <summary>For members through which the caller can reach cached blocks.</summary>
    private TableVersion Attached => epoch is null ? throw new InvalidOperationException("A detached view has no cached blocks.") : Held;

    private BlockCache? DetachedFrom => epoch is null ? cache : null;

    /// <summary>
    /// Finds the newest version of <paramref name="key"/> at or below <paramref name="versionMax"/>. Its value is valid as long as the
    /// view.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryGet(key, versionMax, ValuePart.All, out version, out value);

    internal bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value)
    {
        using var scope = new LookupScope(DetachedFrom);
        var exists = Held.TryGet(key, versionMax, visible, out version, out var found, part);
        value = scope.Keep(found);
        return exists;
    }

    /// <summary>The same for the version alone, so that a large value is not read.</summary>
    public bool TryGetVersion(ReadOnlySpan<byte> key, ulong versionMax, out ulong version)
    {
        using var scope = new LookupScope(DetachedFrom);
        return Held.TryGet(key, versionMax, visible, out version, out _, ValuePart.None);
    }

    /// <summary>What one run has for exactly this version, without reading a large value; null if it has nothing.</summary>
    internal StoredEntry? FindInRun(int run, ReadOnlySpan<byte> key, ulong version)
    {
        using var scope = new LookupScope(DetachedFrom);
        return Held.Runs[run].TryGet(key, KeyHash.Of(key), version, ValuePart.None, out var found) && found.Version == version
            ? found with { Value = scope.Keep(found.Value) }
            : null;
    }

    /// <summary>Whether a newer run has the same entry, because a merge is running or was interrupted.</summary>
    internal bool IsCopied(int run, ReadOnlySpan<byte> key, ulong version)
    {
        for (var newer = 0; newer < run; newer++)
        {
            if (FindInRun(newer, key, version) is not null)
                return true;
        }
        return false;
    }

    /// <summary>Like <see cref="Table.FindBlockAt"/>, as if all tables were concatenated. A blob table has the run -1.</summary>
    internal (int Run, Block? Block) FindBlockAt(long place)
    {
        var (table, block) = Table.FindBlockIn(Held.Tables, place);
        return (Array.FindIndex(Held.Runs, run => run.Tables.Contains(Held.Tables[table])), block);
    }

    /// <summary>The first block that a lookup would not find in the cache. Reads only filters and roots, once for each table.</summary>
    internal ColdBlock? FindCold(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part) =>
        Held.IsInMemtable(key, versionMax, visible) ? null : ColdBlock.OfKey(Attached, key, versionMax, part);

    /// <summary>The same for a cursor that seeks the key.</summary>
    internal ColdBlock? FindColdFrom(ReadOnlySpan<byte> key) => ColdBlock.OfSeek(Attached, key);

    /// <inheritdoc cref="TableVersion.FindReference"/>
    internal int? FindReference(ReadOnlySpan<byte> blobKey, ulong version)
    {
        using var scope = new LookupScope(DetachedFrom);
        return Held.FindReference(blobKey, version);
    }

    /// <summary>A cursor over every version of every key, without a position until it seeks.</summary>
    public TableCursor OpenCursor() => new(Held.OpenCursors(visible, epoch is null ? new ScanMemory(reuses: false) : null));

    /// <summary>Like <see cref="OpenCursor"/>, for the latest puts only: if it has an entry, it has all that were put after it.</summary>
    public TableCursor OpenLatest() => new([new MemtableCursor(Held.Active, visible)]);

    /// <summary>A cursor over distinct keys, without a position until it seeks.</summary>
    public KeyCursor OpenKeys() => evictedBefore is null
        ? new(Held.OpenKeys(visible, DetachedFrom), new TombstoneRun(gaps, sequence), moved: null)
        : latest = new(Held.OpenKeys(visible, DetachedFrom), new TombstoneRun(gaps, sequence), Moved);

    /// <summary>
    /// From now on, each move of a <see cref="KeyCursor"/> calls <see cref="RenewIfDue"/>, and only the latest one may be used.
    /// </summary>
    internal TableView Renewable()
    {
        evictedBefore ??= cache.EvictedBytes;
        return this;
    }

    /// <summary>
    /// Lets the cache reuse what it has evicted, if that is much and the view is renewable. The view shows the same state afterwards, and
    /// its latest <see cref="KeyCursor"/> keeps its position. All keys, values and other cursors that it has returned become invalid.
    /// </summary>
    internal void RenewIfDue()
    {
        if (evictedBefore is not { } before || epoch is not { } entered || cache.EvictedBytes - before <= cache.EvictedBytesPerRead)
            return;
        var position = latest is { IsValid: true } ? latest.Key.ToArray() : null;
        cache.Exit(entered);
        epoch = cache.Enter();
        if (position is not null)
            latest!.Reload(position);
        evictedBefore = cache.EvictedBytes;
    }

    /// <summary>Like <see cref="OpenCursor"/>, for reading everything once, without the block cache. Values are valid until it moves.</summary>
    public TableCursor OpenScan() => new(Held.OpenCursors(visible, new ScanMemory()));

    /// <summary>The approximate size of a full scan.</summary>
    public long EstimatedBytes => Held.EstimatedBytes;

    /// <inheritdoc cref="SpaceSample.Of"/>
    internal SpaceSample Sample(byte[] from, byte[]? to, int blocksMax, bool withOlder)
    {
        var sample = SpaceSample.Of(Held, visible, from, to, blocksMax, withOlder);
        sample.Entries.RemoveAll(entry => IsCopied(entry.Run, entry.Key, entry.Version));
        return sample;
    }

    /// <inheritdoc cref="SpaceBound.Of"/>
    internal long BoundSpace(byte[] from, byte[] to, long enoughBytes) => SpaceBound.Of(Held, visible, from, to, enoughBytes);

    /// <summary>
    /// A reader skipped entries that a merge would drop. They may take too little space to cause one, like the tombstones at the head of a
    /// queue. Thread-safe.
    /// </summary>
    public void ReportSkipped(int entries) => maintenance.ReportSkipped(entries);

    /// <inheritdoc cref="TableStore.ReportDamage"/>
    internal void ReportDamage(DamagedFileException damage) => maintenance.ReportDamage(damage);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref version, null) is not { } held)
            return;
        if (epoch is { } entered)
            cache.Exit(entered);
        held.Release();
    }

    private void Moved(KeyCursor cursor)
    {
        if (cursor != latest)
            throw new InvalidOperationException("A renewable view has one cursor at a time.");
        RenewIfDue();
    }
}
