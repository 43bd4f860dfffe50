using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tables;

/// <summary>A consistent view of the whole store, for one thread at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TableView : IDisposable
{
    private readonly uint visible;
    private readonly long sequence;
    private readonly GapIndex gaps;
    private readonly BlockCache cache;
    private readonly TableMaintenance maintenance;
    private readonly long read;
    private TableVersion? version;

    /// <param name="state">The view releases its version.</param>
    internal TableView(Published state, GapIndex gaps, BlockCache cache, TableMaintenance maintenance)
    {
        (version, visible, Applied, sequence) = state;
        this.gaps = gaps;
        this.cache = cache;
        this.maintenance = maintenance;
        read = cache.Enter();
    }

    /// <summary>The log position of this view.</summary>
    public LogPosition Applied { get; }

    internal Table[] Tables => Held.Tables;

    internal TableRun[] Runs => Held.Runs;

    private TableVersion Held => version ?? throw new ObjectDisposedException(nameof(TableView));

    /// <summary>
    /// Finds the newest version of <paramref name="key"/> at or below <paramref name="versionMax"/>. Its value is valid as long as the
    /// view.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryGet(key, versionMax, ValuePart.All, out version, out value);

    internal bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value) =>
        Held.TryGet(key, versionMax, visible, out version, out value, part);

    /// <summary>The same for the version alone, so that a large value is not read.</summary>
    public bool TryGetVersion(ReadOnlySpan<byte> key, ulong versionMax, out ulong version) =>
        Held.TryGet(key, versionMax, visible, out version, out _, ValuePart.None);

    /// <summary>The first block that a lookup would not find in the cache. Reads only filters and roots, once for each table.</summary>
    internal ColdBlock? FindCold(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part) =>
        Held.IsInMemtable(key, versionMax, visible, out _, out _) ? null : ColdBlock.OfKey(Held, key, versionMax, part);

    /// <summary>The same for a cursor that seeks the key.</summary>
    internal ColdBlock? FindColdFrom(ReadOnlySpan<byte> key) => ColdBlock.OfSeek(Held, key);

    /// <inheritdoc cref="TableVersion.FindReference"/>
    internal int? FindReference(ReadOnlySpan<byte> blobKey, ulong version) => Held.FindReference(blobKey, version);

    /// <summary>A cursor over every version of every key, without a position until it seeks.</summary>
    public TableCursor OpenCursor() => new(Held.OpenCursors(visible, scan: null));

    /// <summary>Like <see cref="OpenCursor"/>, for the latest puts only: if it has an entry, it has all that were put after it.</summary>
    public TableCursor OpenLatest() => new([new MemtableCursor(Held.Active, visible)]);

    /// <summary>A cursor over distinct keys, without a position until it seeks.</summary>
    public KeyCursor OpenKeys() => new(Held.OpenKeys(visible), new TombstoneRun(gaps, sequence));

    /// <summary>Like <see cref="OpenCursor"/>, for reading everything once, without the block cache. Values are valid until it moves.</summary>
    public TableCursor OpenScan() => new(Held.OpenCursors(visible, new ScanMemory()));

    /// <summary>The approximate size of a full scan.</summary>
    public long EstimatedBytes => Held.EstimatedBytes;

    /// <summary>Keys from everything that is stored, each with the number of bytes that it represents.</summary>
    public IEnumerable<(byte[] Key, long Bytes)> SampleSpace() =>
        Sample([], null, blocksMax: 512, withOlder: true).Entries.Select(entry => (entry.Key, (long)(entry.Bytes * entry.Weight)));

    /// <inheritdoc cref="SpaceSample.Of"/>
    internal SpaceSample Sample(byte[] from, byte[]? to, int blocksMax, bool withOlder) =>
        SpaceSample.Of(Held, visible, from, to, blocksMax, withOlder);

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
        cache.Exit(read);
        held.Release();
    }
}
