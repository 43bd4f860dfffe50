using System.Collections.Concurrent;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Measures;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables;

/// <summary>
/// A log-structured merge tree without its own log. Entries <c>(key, version)</c> are sorted by key, then newest version first. The applier
/// writes to a memtable; memtables are flushed to immutable sorted tables; one atomic edit of the manifest names the tables and the log
/// position that they contain.
/// </summary>
internal sealed class TableStore : IDisposable
{
    /// <summary>Longer keys and values are refused, so a reader can tell a damaged length from a long entry.</summary>
    public const int KeyBytesMax = 1 << 20;

    /// <inheritdoc cref="KeyBytesMax"/>
    public const int ValueBytesMax = 64 << 20;

    // The approximate memory of an entry beside its key and value.
    private const int EntryOverheadBytes = 32;

    private readonly StageOnly applierOnly = new(StageOnly.Applier);
    private readonly TableOptions options;
    private readonly IMergeRule rule;
    private readonly CurrentTableVersion current;
    private readonly TableMaintenance maintenance;
    private readonly TableScrubber scrubber;
    private readonly BlockCache cache;

    // Applier only: the memtable of the current batch, null between a publish and the next put.
    private Memtable? batch;
    private long batchBytes;
    private long sliceBytes;
    private bool isDisposed;

    private TableStore(
        TableOptions options, IMergeRule rule, CurrentTableVersion current, TableMaintenance maintenance, TableScrubber scrubber,
        BlockCache cache)
    {
        this.scrubber = scrubber;
        this.options = options;
        this.rule = rule;
        this.current = current;
        this.maintenance = maintenance;
        this.cache = cache;
    }

    /// <summary>Opens the tables in the manifest, or creates an empty store. Deletes tables that are not in the manifest.</summary>
    /// <exception cref="DamagedFileException">The manifest or a table is damaged or missing.</exception>
    public static TableStore Open(IFiles files, IScheduler scheduler, TableOptions options, IMergeRule rule, TableEvents events) =>
        Open(files, scheduler, options, rule, events, ManifestFile.ReadOrCreate(files), salvages: false);

    /// <param name="salvages">Opens damaged tables too, and deletes nothing.</param>
    internal static TableStore Open(
        IFiles files, IScheduler scheduler, TableOptions options, IMergeRule rule, TableEvents events, Manifest manifest, bool salvages)
    {
        var latency = options.Time is { } time ? new ReadLatency(time, options.SlowRead) : null;
        var cache = new BlockCache(options.BlockCacheBytes) { Latency = latency };
        var retired = new ConcurrentQueue<Table>();
        TableMaintenance? maintenance = null;

        void Retire(Table table)
        {
            retired.Enqueue(table);
            maintenance?.Wake();
        }

        Table OpenTable(ManifestTable record) => Table.Open(files, record, cache, Retire);

        List<Table> tables = [];
        try
        {
            foreach (var record in manifest.Tables)
                tables.Add(salvages ? Table.Salvage(files, record, cache) : OpenTable(record));
            // Only now: if a listed table is missing, the others may be all that is left of its data.
            var nextNumber = salvages ? manifest.NextNumber : ManifestFile.DeleteUnreferenced(files, manifest);
            var current = new CurrentTableVersion(options, [.. tables], manifest.Applied);
            maintenance = new TableMaintenance(
                files, scheduler, options, rule, events, manifest, nextNumber, current,
                () => PinDetached(current, cache, maintenance!), OpenTable, retired);
            maintenance.Wake();
            var scrubber = new TableScrubber(files, scheduler, current, maintenance.CheckManifest, maintenance.ReportDamage);
            return new TableStore(options, rule, current, maintenance, scrubber, cache);
        }
        finally
        {
            foreach (var table in tables)
                table.Release();
        }
    }

    /// <summary>The log position that the tables on disk contain; a restart replays the log after it.</summary>
    public LogPosition Durable => current.Latest.TableVersion.Durable;

    /// <summary>The log position that readers see.</summary>
    public LogPosition Applied => current.Latest.Applied;

    /// <summary>
    /// False while too many memtables wait for the disk: the applier then pauses until <see cref="TableEvents.RoomAgain"/>.
    /// </summary>
    public bool HasRoom => current.HasRoom;

    /// <summary>The applier is filling the last memtable before it must pause. Thread-safe.</summary>
    public bool IsFlushBehind => current.Latest.TableVersion.Waiting.Length >= CurrentTableVersion.WaitingMax;

    /// <summary>The batch should be published after the current log entry, so that only large entries are spilled. Applier only.</summary>
    public bool IsBatchFull => batchBytes > options.SpillBytes / 2 || current.Successor is not null;

    /// <summary>A log entry that has more to put should call <see cref="EndSlice"/> first. Applier only.</summary>
    public bool IsSliceFull => sliceBytes > options.SpillBytes / 8;

    /// <inheritdoc cref="CurrentTableVersion.InstallationSteps"/>
    public int InstallationSteps => current.InstallationSteps;

    /// <summary><see cref="InstallationSteps"/> without an installation that is under way, which therefore counts as one that comes later.</summary>
    public int FinishedInstallationSteps => InstallationSteps & ~1;

    /// <summary>Thread-safe.</summary>
    public TableSizes Sizes
    {
        get
        {
            var now = current.Latest.TableVersion;
            var (tableBytes, memtableBytes) = (0L, now.Active.EntryBytes);
            foreach (var table in now.Tables)
                tableBytes += table.Record.LengthBytes;
            foreach (var waiting in now.Waiting)
                memtableBytes += waiting.EntryBytes;
            return new TableSizes(now.Tables.Length, tableBytes, memtableBytes)
            {
                OldBytes = History.OldBytes,
                HistoryBytes = History.Bytes,
            };
        }
    }

    /// <summary>Estimated after <see cref="Reclaim"/> and when the tables have grown. Thread-safe.</summary>
    internal HistoryEstimate History => maintenance.History;

    /// <summary>The maximum disk space that the memtables need when they are flushed.</summary>
    public long FlushBytesMax => (1L + CurrentTableVersion.WaitingMax) * options.MemtableBytes;

    /// <summary>The free space needed for merging all tables, which frees the space of deleted data. Thread-safe.</summary>
    public long MergeRoomBytes => MergePolicy.RoomBytes(
        [.. current.Latest.TableVersion.AllRuns.Select(run => (run.LengthBytes, run.Tables.Max(table => table.Record.LengthBytes)))],
        options.TableBytes);

    /// <summary>Why the last table could not be written; null if nothing is wrong. Writes are retried.</summary>
    public DiskException? WriteFailure => maintenance.Trouble;

    /// <summary>
    /// Flushes wait until the log is durable up to their position, which the owner reports here. By default they do not. Thread-safe.
    /// </summary>
    internal LogIndex Logged
    {
        get => maintenance.Logged;
        set => maintenance.Logged = value;
    }

    internal BlockCache Cache => cache;

    /// <summary>Another state is being installed, so no entry may be put.</summary>
    internal bool IsInstalling => current.IsInstalling;

    /// <summary>Entries were put and are not published yet. Applier only.</summary>
    internal bool HasOpenBatch => batch is not null || current.Spilled is not null;

    /// <summary>How many lookups of the applier have found their version outside the active memtable. Applier only.</summary>
    internal long FrozenHits { get; private set; }

    /// <summary>
    /// Copies an entry to the memtable. New views see it after <see cref="Publish"/>. The versions of one key never decrease; the same
    /// version again replaces the value. Applier only.
    /// </summary>
    public void Put(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value) => Put(key, version, value, []);

    /// <summary>The same for a value in two parts, which the caller need not join. A deletion has no second part.</summary>
    internal void Put(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> start, ReadOnlySpan<byte> rest)
    {
        applierOnly.Check();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(key.Length, KeyBytesMax);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(start.Length + rest.Length, ValueBytesMax, "value");
        if (Rule.IsChecked && batch is not null && batch.TryGet(key, ulong.MaxValue, batch.Count, out var newest, out _))
            Rule.Holds(version >= newest, "The versions of one key never decrease.");
        var sizeBytes = EntryOverheadBytes + key.Length + start.Length + rest.Length;
        batchBytes += sizeBytes;
        sliceBytes += sizeBytes;
        if (rule.MayBeSkipped(key))
            current.Gaps.OnPut(key, version, rest.IsEmpty && rule.IsDeletion(key, start));
        if (current.Spilled is { } spilled)
            spilled.Put(key, version, start, rest);
        else
            (batch ??= current.BeginBatch()).Put(key, version, start, rest);
    }

    /// <summary>
    /// Drops all entries, also unpublished ones. Readers see that after <see cref="Publish"/>, together with the puts until then, which
    /// must fit into memory. One manifest edit makes both durable. Not in a batch that was spilled. Applier only.
    /// </summary>
    internal void Clear()
    {
        applierOnly.Check();
        batch = current.BeginSuccessor();
    }

    /// <summary>
    /// Interrupts a batch, and spills it to disk if it is large. Put more once <see cref="HasRoom"/> is true. Applier only.
    /// </summary>
    public void EndSlice()
    {
        applierOnly.Check();
        sliceBytes = 0;
        if (batchBytes <= options.SpillBytes)
            return;
        current.Spill();
        current.Spilled?.Rotate();
        maintenance.Wake();
    }

    /// <summary>
    /// Ends a batch that may have been spilled. True if it can be published; otherwise call again once <see cref="HasRoom"/> is true.
    /// Applier only.
    /// </summary>
    public bool TryComplete(LogPosition applied)
    {
        applierOnly.Check();
        if (current.Spilled is not { IsDurable: false } spilled)
            return true;
        spilled.Complete(applied);
        maintenance.Wake();
        return false;
    }

    /// <summary>Publishes all puts since the last call as the effect of the log up to <paramref name="applied"/>. Applier only.</summary>
    public void Publish(LogPosition applied)
    {
        applierOnly.Check();
        (batch, batchBytes, sliceBytes) = (null, 0, 0);
        if (current.Publish(applied))
            maintenance.Wake();
    }

    /// <summary>
    /// Finds the newest version of <paramref name="key"/> at or below <paramref name="versionMax"/>, including unpublished ones. The value
    /// is a copy, so that an entry with many lookups does not keep the block cache from reusing memory. Applier only.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, out ulong version, out ReadOnlyMemory<byte> value) =>
        TryGet(key, versionMax, ValuePart.All, out version, out value);

    internal bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out ulong version, out ReadOnlyMemory<byte> value)
    {
        applierOnly.Check();
        var held = HoldUnpublished();
        var read = cache.Enter();
        try
        {
            var exists = held.Active.TryGetAsWriter(key, versionMax, out version, out var found);
            if (!exists && held.TryGetFrozen(key, versionMax, out version, out found, part))
            {
                exists = true;
                FrozenHits++;
            }

            value = (part == ValuePart.All ? found : found[..Math.Min(found.Length, BlobReference.HeadBytes)]).ToArray();
            return exists;
        }
        finally
        {
            cache.Exit(read);
            held.Release();
        }
    }

    /// <summary>
    /// A view that includes unpublished puts; in a spilled batch it may show later ones too. Applier only; dispose it before the next
    /// <see cref="Publish"/>.
    /// </summary>
    public TableView PinUnpublished()
    {
        applierOnly.Check();
        var held = HoldUnpublished();
        return new TableView(new Published(held, held.Active.Count, Applied, current.Gaps.Sequence), current.Gaps, cache, maintenance);
    }

    /// <summary>A view of the published state, unchanged until it is disposed. Thread-safe and lock-free.</summary>
    public TableView Pin() => new(current.Hold(), current.Gaps, cache, maintenance);

    /// <summary>The same for work that pauses or reads many blocks. It does not keep the block cache from reusing memory.</summary>
    internal TableView PinDetached() => PinDetached(current, cache, maintenance);

    /// <summary>
    /// Flushes the memtable although it is not full; <see cref="TableEvents.Flushed"/> reports the end. During a batch it takes effect at
    /// <see cref="Publish"/>. Thread-safe.
    /// </summary>
    public void RequestFlush()
    {
        if (current.RequestFlush())
            maintenance.Wake();
    }

    /// <summary>
    /// Flushes the published state, then merges all tables into one, which drops every dead entry. It rewrites the whole store,
    /// except for blob tables that have nothing to drop. Thread-safe.
    /// </summary>
    public void MergeAll() => maintenance.MergeAll();

    /// <summary>A merge or a deletion that frees space is running or due. Thread-safe.</summary>
    internal bool IsReclaiming => maintenance.IsReclaiming;

    /// <summary>Something can no longer be read. Estimates how much, and merges all tables if that is worthwhile. Thread-safe.</summary>
    public void Reclaim() => maintenance.Reclaim();

    /// <summary>Retries failed writes, if there are any. The node calls it about once a second. Thread-safe.</summary>
    public void RetryWrites() => maintenance.RetryWrites();

    /// <summary>
    /// Allows the scrubber to read this many more bytes. It reads all tables in turn and compares them with their checksums, so that damage
    /// is found before the data are needed. Damage is reported as <see cref="TableEvents.Damaged"/>. Thread-safe.
    /// </summary>
    public void Scrub(long bytes)
    {
        // A memtable that waits for the disk comes first.
        if (current.Latest.TableVersion.Waiting.Length == 0)
            scrubber.Allow(bytes);
    }

    /// <summary>Passes damage that a reader has found to <see cref="TableEvents.Damaged"/>. Thread-safe.</summary>
    internal void ReportDamage(DamagedFileException damage) => maintenance.ReportDamage(damage);

    /// <summary>Remembers damage that is not being repaired, until a whole round of the scrubber finds none. Thread-safe.</summary>
    internal void NoteDamage(DamagedFileException damage)
    {
        // A write must not be accepted because its check skips the damage: the replay after a restart would not skip it.
        current.Gaps.Forget();
        scrubber.Note(damage);
    }

    /// <summary>The first damage that is remembered, or null. Thread-safe.</summary>
    internal DamagedFileException? Damage => scrubber.Damage;

    /// <inheritdoc cref="ReadableKeys.Of"/>
    /// <remarks>Only for a store whose stages do not run.</remarks>
    internal IEnumerable<byte[]> SalvageKeys(byte[] from, Action<LostKeys> lost) =>
        ReadableKeys.Of(current.Latest.TableVersion, current.Latest.Visible, from, lost);

    /// <summary>The progress of the scrubber. Thread-safe.</summary>
    public ScrubProgress ScrubProgress => scrubber.Progress;

    /// <summary>The log position of the tables in a folder, whether they are damaged or not; null if the manifest is unreadable.</summary>
    public static LogPosition? DurableIn(IFiles files)
    {
        ArgumentNullException.ThrowIfNull(files);

        // One read can go wrong although the file is intact, and a node without a manifest can be repaired only while there is a leader.
        return (ManifestFile.TryRead(files) ?? ManifestFile.TryRead(files))?.Applied;
    }

    /// <summary>Whether the damaged file is a table or the manifest, and not part of the log or of a transfer.</summary>
    public static bool Owns(DamagedFileException damage)
    {
        ArgumentNullException.ThrowIfNull(damage);
        var name = Path.GetFileName(damage.Path);
        return name == Path.GetFileName(ManifestFile.Path) || ManifestTable.TryParseName(name, out _);
    }

    /// <summary>Keeps the current tables on disk until the result is disposed, as the source of a transfer. Thread-safe.</summary>
    public PinnedTables PinTables()
    {
        var held = current.Hold().TableVersion;
        try
        {
            return new PinnedTables(held);
        }
        finally
        {
            held.Release();
        }
    }

    /// <summary>
    /// Replaces the whole state by <paramref name="files"/> in one manifest edit, and drops the memtables. The files are complete, verified
    /// and synced under "incoming/", newest first. Nothing may be unpublished, and nothing may be put until <paramref name="installed"/> is
    /// called. An invalid file is reported as <see cref="TableEvents.Failed"/>. Applier only.
    /// </summary>
    public void Install(IReadOnlyList<string> files, LogPosition applied, Action installed)
    {
        applierOnly.Check();
        current.BeginInstallation();
        maintenance.RequestInstall(files, applied, installed);
    }

    /// <summary>Closes the files; files that a view still reads close with the view. The stages must have stopped.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, true))
            return;
        maintenance.Stop();
        scrubber.Stop();
        current.Spilled?.Dispose();
        current.Latest.TableVersion.Release();
    }

    private static TableView PinDetached(CurrentTableVersion current, BlockCache cache, TableMaintenance maintenance) =>
        new(current.Hold(), current.Gaps, cache, maintenance, isDetached: true);

    private TableVersion HoldUnpublished() => current.Successor is { } successor
        ? new TableVersion(successor, [], [], Durable)
        : current.Spilled?.HoldOver(current) ?? current.Hold().TableVersion;
}
