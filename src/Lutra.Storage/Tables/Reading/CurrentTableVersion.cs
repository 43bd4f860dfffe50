using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Skipping;
using Lutra.Storage.Tables.Spill;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// The current <see cref="TableVersion"/>. The applier replaces it (publish, rotate), and so does the stage that flushes, merges and
/// installs. Both take a lock for the replacement; readers take none.
/// </summary>
internal sealed class CurrentTableVersion
{
    /// <summary>Full memtables that may wait for a flush, beside the active one.</summary>
    public const int WaitingMax = 2;

    // The average size of a memtable's entries for puts of 256 bytes. Its filter then takes a hundredth of its size.
    private const int BytesPerKey = 128;
    private const int FilteredKeysMax = 1 << 20;

    private readonly TableOptions options;
    private readonly Lock swap = new();
    private readonly ChunkPool chunks = new();
    private Published published;
    private bool batchIsOpen;
    private bool flushIsRequested;
    private bool isInstalling;
    private bool diskIsFull;
    private int installationSteps;
    private volatile bool hasRoom = true;
    private volatile SpilledBatch? spilled;

    /// <param name="tables">Newest first; the caller releases them afterwards.</param>
    public CurrentTableVersion(TableOptions options, Table[] tables, LogPosition durable)
    {
        this.options = options;
        Gaps = new GapIndex(options);
        published = new Published(new TableVersion(NewMemtable(), [], tables, durable), 0, durable, Gaps.Sequence);
    }

    public Published Latest => Volatile.Read(ref published);

    public GapIndex Gaps { get; }

    public bool HasRoom => spilled?.HasRoom ?? hasRoom;

    /// <summary>The open batch if it was spilled, otherwise null.</summary>
    public SpilledBatch? Spilled => spilled;

    /// <summary>The memtable of the open batch if that has cleared the store, otherwise null. Applier only.</summary>
    public Memtable? Successor { get; private set; }

    // While the disk is full, committed entries are applied in memory for as long as possible.
    private bool MayGrow => diskIsFull && published.TableVersion.Active.EntryBytes - options.MemtableBytes < options.MoreBytesWhenFull;

    /// <summary>Incremented just before and just after another state is installed, or the store is cleared.</summary>
    public int InstallationSteps => Volatile.Read(ref installationSteps);

    public bool IsInstalling
    {
        get
        {
            lock (swap)
                return isInstalling;
        }
    }

    /// <summary>Returns the published state; the caller must release its version.</summary>
    public Published Hold()
    {
        while (true)
        {
            var latest = Latest;
            RaceWindow.Here();
            if (latest.TableVersion.TryHold())
                return latest;
            ObjectDisposedException.ThrowIf(ReferenceEquals(latest, Latest), typeof(TableStore));
        }
    }

    /// <summary>Returns the memtable for the puts of one batch. It is not rotated before <see cref="Publish"/>.</summary>
    public Memtable BeginBatch()
    {
        lock (swap)
        {
            RequireNoInstallation();
            batchIsOpen = true;
            return published.TableVersion.Active;
        }
    }

    /// <summary>Like <see cref="BeginBatch"/>, for a batch that replaces everything, including what it has put so far.</summary>
    public Memtable BeginSuccessor()
    {
        lock (swap)
        {
            RequireNoInstallation();
            if (spilled is not null)
                throw new InvalidOperationException("A spilled batch cannot clear the store.");
            batchIsOpen = true;
            Gaps.OnReplacing();
            return Successor = new Memtable { HidesOlder = true };
        }
    }

    /// <summary>Continues the open batch on disk.</summary>
    public void Spill()
    {
        lock (swap)
        {
            if (!MayGrow && Successor is null)
                spilled ??= new SpilledBatch(published.TableVersion.Active, options.SpillBytes);
        }
    }

    /// <returns>True if a memtable now waits for a flush.</returns>
    public bool Publish(LogPosition applied)
    {
        chunks.Recycle();
        lock (swap)
        {
            RequireNoInstallation();
            if (applied.Index < published.Applied.Index)
                throw new InvalidOperationException($"The applied position must not decrease (from {published.Applied} to {applied}).");
            batchIsOpen = false;
            if (Successor is { } successor)
                return PublishSuccessor(successor, applied);
            if (spilled is { } batch)
                PublishSpilled(batch, applied);
            else
                PublishState(published.TableVersion, applied);
            return RotateWhereDue();
        }
    }

    /// <inheritdoc cref="Publish"/>
    public bool RequestFlush()
    {
        lock (swap)
        {
            flushIsRequested = true;
            return RotateWhereDue();
        }
    }

    /// <summary>Replaces the oldest waiting memtable by <paramref name="table"/>, which is null if the memtable was empty.</summary>
    /// <param name="blobs">The blob table that it refers to, if any.</param>
    /// <returns>True if the applier can continue.</returns>
    public bool ReplaceFlushed(Memtable flushed, Table? table, Table? blobs)
    {
        lock (swap)
        {
            var version = published.TableVersion;
            if (version.Waiting[^1] != flushed)
                throw new InvalidOperationException("Memtables are flushed in the order in which they were filled.");
            var older = flushed.HidesOlder ? [] : version.Tables;
            Table[] tables = table is null ? older : [table, .. older];
            tables = blobs is null ? tables : [.. tables, blobs];
            Replace(new TableVersion(version.Active, version.Waiting[..^1], tables, flushed.Applied));
            flushed.Release();
            var hadRoom = hasRoom;
            RotateWhereDue();
            return hasRoom && !hadRoom;
        }
    }

    /// <summary>
    /// Inserts <paramref name="merged"/>, which is null if no entry was kept, before <paramref name="next"/>, and removes the tables that
    /// it replaces.
    /// </summary>
    public void ReplaceMerged(Table next, IReadOnlyList<Table> replaced, Table? merged)
    {
        lock (swap)
        {
            var version = published.TableVersion;
            var tables = version.Tables.ToList();
            if (merged is not null)
                tables.Insert(tables.IndexOf(next), merged);
            tables.RemoveAll(replaced.Contains);
            Replace(new TableVersion(version.Active, version.Waiting, [.. tables], version.Durable));
        }
    }

    /// <summary>Forbids puts and publishes until <see cref="ReplaceAll"/>, because they would be lost.</summary>
    public void BeginInstallation()
    {
        lock (swap)
        {
            RequireNoInstallation();
            if (batchIsOpen)
                throw new InvalidOperationException("A snapshot can be installed only between batches.");
            isInstalling = true;
        }
    }

    /// <summary>Replaces the whole state by <paramref name="tables"/>.</summary>
    /// <returns>True if the applier can continue.</returns>
    public bool ReplaceAll(Table[] tables, LogPosition applied)
    {
        lock (swap)
        {
            isInstalling = false;
            var old = published.TableVersion;
            Gaps.OnReplacing();
            Interlocked.Increment(ref installationSteps);
            PublishState(new TableVersion(NewMemtable(), [], tables, applied), applied);
            Interlocked.Increment(ref installationSteps);
            old.Release();
            flushIsRequested = false;
            var hadRoom = hasRoom;
            hasRoom = true;
            return !hadRoom;
        }
    }

    /// <returns>True if the applier can continue.</returns>
    public bool DiskIsFull(bool isFull)
    {
        lock (swap)
        {
            diskIsFull = isFull;
            var hadRoom = hasRoom;
            RotateWhereDue();
            return hasRoom && !hadRoom;
        }
    }

    // The active memtable is dropped without a flush: after a crash the log is replayed from the durable position.
    private bool PublishSuccessor(Memtable successor, LogPosition applied)
    {
        var old = published.TableVersion;
        (Successor, successor.Applied) = (null, applied);
        var version = new TableVersion(NewMemtable(), [successor, .. old.Waiting], old.Tables, old.Durable);
        Interlocked.Increment(ref installationSteps);
        PublishState(version, applied);
        Interlocked.Increment(ref installationSteps);
        old.Release();
        RotateWhereDue();
        return true;
    }

    private void PublishSpilled(SpilledBatch batch, LogPosition applied)
    {
        if (!batch.IsDurable)
            throw new InvalidOperationException("A spilled batch is published only after it is durable.");
        var old = published.TableVersion;
        var version = new TableVersion(NewMemtable(), [], [.. batch.Tables(), .. old.Tables], applied);
        PublishState(version, applied);
        old.Release();
        batch.Dispose();
        spilled = null;
        // Flushing the empty memtable writes nothing, and reports the new durable position.
        flushIsRequested = true;
    }

    private void PublishState(TableVersion version, LogPosition applied) =>
        Volatile.Write(ref published, new Published(version, version.Active.Count, applied, Gaps.Sequence));

    private Memtable NewMemtable() => new(chunks, keysExpected: Math.Min(options.MemtableBytes / BytesPerKey, FilteredKeysMax));

    private void RequireNoInstallation()
    {
        if (isInstalling)
            throw new InvalidOperationException("Cannot write or publish while a snapshot is being installed.");
    }

    private void Replace(TableVersion version)
    {
        Rule.Holds(version.Durable.Index <= published.Applied.Index, "Tables contain only what was published.");
        Rule.Holds(!Rule.IsChecked || version.Blobs.AreInOrder, "Blob tables are in the order of their keys, and do not overlap.");
        var old = published.TableVersion;
        Volatile.Write(ref published, published with { TableVersion = version });
        old.Release();
    }

    /// <summary>Rotates only between batches, so a flushed memtable contains whole log entries and its position is exact.</summary>
    private bool RotateWhereDue()
    {
        var (version, applied) = (published.TableVersion, published.Applied);
        var isFull = version.Active.EntryBytes >= options.MemtableBytes;
        var rotates = !batchIsOpen && (isFull || flushIsRequested) && version.Waiting.Length < WaitingMax;
        hasRoom = rotates || !isFull || version.Waiting.Length < WaitingMax || MayGrow;
        CoveragePoints.ApplierHasNoRoom.HitIf(!hasRoom);
        if (!rotates)
            return false;
        Rule.Holds(spilled is null, "No memtable begins to wait during a spill.");
        flushIsRequested = false;
        version.Active.Applied = applied;
        var rotated = new TableVersion(NewMemtable(), [version.Active, .. version.Waiting], version.Tables, version.Durable);
        Volatile.Write(ref published, published with { TableVersion = rotated, Visible = 0 });
        version.Release();
        return true;
    }
}
