using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Memory;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// An immutable set of sources for reads, newest first: the active memtable, those that wait for a flush, the tables. Every rotation,
/// flush, merge and installation creates a new version. Reference-counted, so that the last reader releases its sources.
/// </summary>
internal sealed class TableVersion
{
    // What readers see. Until a store that was cleared has been flushed, the rest is still its durable state.
    private readonly Memtable[] readableWaiting;
    private readonly TableRun[] readableRuns;
    private int holders = 1;

    /// <summary>The creator holds the first reference.</summary>
    /// <param name="waiting">Newest first.</param>
    /// <param name="tables">Newest first, then the blob tables; the caller holds them during the call.</param>
    /// <param name="durable">The log position that the tables contain.</param>
    public TableVersion(Memtable active, Memtable[] waiting, Table[] tables, LogPosition durable)
    {
        Active = active;
        Waiting = waiting;
        Tables = tables;
        Durable = durable;
        var blobsAt = Array.FindLastIndex(tables, table => !table.HasBlobs) + 1;
        Runs = TableRun.Split(new ArraySegment<Table>(tables, 0, blobsAt));
        Blobs = new BlobTables(tables[blobsAt..]);
        var cleared = Array.FindIndex(waiting, memtable => memtable.HidesOlder);
        (readableWaiting, readableRuns) = cleared < 0 ? (waiting, Runs) : (waiting[..(cleared + 1)], []);
        foreach (var table in tables)
            table.Hold();
        active.Hold();
        foreach (var memtable in waiting)
            memtable.Hold();
    }

    public Memtable Active { get; }

    public Memtable[] Waiting { get; }

    public Table[] Tables { get; }

    /// <summary>The same tables without the blob tables, newest first.</summary>
    public TableRun[] Runs { get; }

    /// <summary>None while a store that was cleared has not been flushed.</summary>
    public TableRun[] ReadableRuns => readableRuns;

    public BlobTables Blobs { get; }

    /// <summary>The runs, and the blob tables as one more.</summary>
    public TableRun[] AllRuns => Blobs.Tables.Length == 0 ? Runs : [.. Runs, new TableRun(Blobs.Tables)];

    public LogPosition Durable { get; }

    /// <summary>False if the last reference was released; a newer version exists then.</summary>
    public bool TryHold()
    {
        for (var seen = Volatile.Read(ref holders); seen > 0;)
        {
            var before = Interlocked.CompareExchange(ref holders, seen + 1, seen);
            if (before == seen)
                return true;
            seen = before;
        }
        return false;
    }

    public void Release()
    {
        var left = Interlocked.Decrement(ref holders);
        Rule.Holds(left >= 0, "A version is released as often as it was held.");
        if (left > 0)
            return;
        foreach (var table in Tables)
            table.Release();
        Active.Release();
        foreach (var memtable in Waiting)
            memtable.Release();
    }

    /// <summary>
    /// Finds the newest version at or below <paramref name="versionMax"/>. The versions of a key never decrease from put to put, so the
    /// newest source that has one is right.
    /// </summary>
    /// <param name="visible">The number of visible puts in the active memtable.</param>
    public bool TryGet(
        ReadOnlySpan<byte> key, ulong versionMax, uint visible, out ulong version, out ReadOnlyMemory<byte> value, ValuePart part) =>
        Active.TryGet(key, versionMax, visible, out version, out value) || TryGetFrozen(key, versionMax, out version, out value, part);

    /// <summary>The same in the sources that no longer change: all but the active memtable.</summary>
    public bool TryGetFrozen(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value, ValuePart part)
    {
        if (TryGetWaiting(key, versionMax, out version, out value))
            return true;
        if (Tables.Length == 0)
            return false;
        var hash = KeyHash.Of(key);
        foreach (var run in readableRuns)
        {
            if (!run.TryGet(key, hash, versionMax, part, out var found))
                continue;
            (version, value) = (found.Version, found.Resolve(key, Blobs, part));
            return true;
        }
        return false;
    }

    public bool IsInMemtable(ReadOnlySpan<byte> key, ulong versionMax, uint visible) =>
        Active.TryGet(key, versionMax, visible, out _, out _) || TryGetWaiting(key, versionMax, out _, out _);

    /// <summary>
    /// The index of the newest run that refers to a blob; null if none does. A reference counts even if a newer table hides it, because a
    /// merge may uncover it again. References are only ever copied, so a blob without one never gets one.
    /// </summary>
    public int? FindReference(ReadOnlySpan<byte> blobKey, ulong version)
    {
        var key = BlobReference.KeyOf(blobKey);
        var hash = KeyHash.Of(key);
        for (var run = 0; run < Runs.Length; run++)
        {
            try
            {
                if (Runs[run].TryGet(key, hash, version, ValuePart.None, out var found) && found.IsReference && found.Version == version
                    && BlobReference.Read(found.Value.Span).Group == BlobReference.GroupOf(blobKey))
                    return run;
            }
            catch (DamagedFileException)
            {
                // The blob stays, and the sweep goes on. The scrubber reports the damage.
                return run;
            }
        }
        return null;
    }

    /// <summary>The size of tables and memtables.</summary>
    public long EstimatedBytes => Active.EntryBytes + Waiting.Sum(memtable => (long)memtable.EntryBytes) + Tables.Sum(table => table.Record.LengthBytes);

    /// <summary>Newest first.</summary>
    public IEnumerable<EntryCursor> OpenMemtables(uint visible) =>
        readableWaiting.Select(memtable => new MemtableCursor(memtable, uint.MaxValue)).Prepend(new MemtableCursor(Active, visible));

    /// <summary>Newest first.</summary>
    public EntryCursor[] OpenCursors(uint visible, ScanMemory? scan)
    {
        var cursors = new List<EntryCursor>(1 + Waiting.Length + (2 * Runs.Length)) { new MemtableCursor(Active, visible) };
        foreach (var memtable in readableWaiting)
            cursors.Add(new MemtableCursor(memtable, uint.MaxValue));
        foreach (var run in readableRuns)
            run.OpenCursors(cursors, scan, Blobs);
        return [.. cursors];
    }

    /// <summary>Newest first.</summary>
    public KeySource[] OpenKeys(uint visible, BlockCache? detachedFrom = null)
    {
        var sources = new KeySource[1 + readableWaiting.Length + readableRuns.Length];
        var place = 0;
        sources[place++] = new MemtableKeySource(Active, visible);
        foreach (var memtable in readableWaiting)
            sources[place++] = new MemtableKeySource(memtable, uint.MaxValue);
        foreach (var run in readableRuns)
            sources[place++] = new TableKeySource(run, Blobs, detachedFrom);
        return sources;
    }

    private bool TryGetWaiting(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value)
    {
        foreach (var memtable in readableWaiting)
        {
            if (memtable.TryGet(key, versionMax, uint.MaxValue, out version, out value))
                return true;
        }
        version = 0;
        value = default;
        return false;
    }
}
