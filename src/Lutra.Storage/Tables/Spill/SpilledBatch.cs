using Lutra.Raft;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Memory;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Spill;

/// <summary>
/// A batch that is too large for memory. Its puts are written to tables that neither readers nor the manifest know. One manifest edit
/// commits all of them, so a crash leaves the whole batch or nothing. Shared by the applier and the stage that flushes.
/// </summary>
/// <remarks>
/// Keys with the same first byte have their own memtable. A batch that puts them in ascending order then yields disjoint tables, which
/// cost a reader as much as one.
/// </remarks>
/// <param name="first">The active memtable, in which the batch began. Readers use its published part until the batch is published.</param>
/// <param name="memtableBytes">The size at which a memtable of the batch is written.</param>
internal sealed class SpilledBatch(Memtable first, long memtableBytes) : IDisposable
{
    private const int UnwrittenMax = 2;

    // By the first byte of their keys. Applier only.
    private readonly Memtable?[] open = new Memtable?[byte.MaxValue + 1];

    // Stands in for the active memtable of every view. Even an empty one takes 128 KiB, which is too much to allocate for each lookup.
    private readonly Memtable empty = new();

    private readonly Lock gate = new();
    private readonly Queue<Memtable> unwritten = new([first]);
    private readonly SpilledTables written = new();
    private LogPosition? applied;
    private volatile bool isDurable;

    /// <summary>The manifest contains the batch.</summary>
    public bool IsDurable
    {
        get => isDurable;
        set => isDurable = value;
    }

    /// <summary>Whether the applier may put more, or publish the completed batch.</summary>
    public bool HasRoom
    {
        get
        {
            lock (gate)
                return applied is null ? unwritten.Count < UnwrittenMax : isDurable;
        }
    }

    /// <summary>The next memtable to write, or null.</summary>
    public Memtable? Unwritten
    {
        get
        {
            lock (gate)
                return unwritten.TryPeek(out var oldest) ? oldest : null;
        }
    }

    /// <summary>The log position of the batch if only the manifest edit remains, otherwise null.</summary>
    public LogPosition? Uncommitted
    {
        get
        {
            lock (gate)
                return unwritten.Count == 0 && !isDurable ? applied : null;
        }
    }

    public Table[] Tables()
    {
        lock (gate)
            return [.. written.NewestFirst];
    }

    public void Put(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> start, ReadOnlySpan<byte> rest) =>
        (open[SpilledTables.PartitionOf(key)] ??= new Memtable()).Put(key, version, start, rest);

    /// <summary>Queues the full memtables for writing.</summary>
    public void Rotate()
    {
        lock (gate)
            Rotate(memtableBytes);
    }

    /// <summary>No put follows: the batch is the effect of the log up to <paramref name="position"/>.</summary>
    public void Complete(LogPosition position)
    {
        lock (gate)
        {
            Rotate(0);
            applied = position;
        }
    }

    /// <summary>Replaces <see cref="Unwritten"/> by its table, and takes over the caller's reference.</summary>
    public void Written(Table table)
    {
        lock (gate)
        {
            unwritten.Dequeue();
            written.Add(table);
        }
    }

    /// <summary>The store with the puts of this batch. The caller releases it. Applier only.</summary>
    public TableVersion HoldOver(CurrentTableVersion current)
    {
        lock (gate)
        {
            // Older memtables are flushed before the first one of the batch, so every memtable is newer than every table.
            var below = current.Hold().TableVersion;
            Memtable[] memtables = [.. open.OfType<Memtable>(), .. unwritten.Reverse(), .. below.Waiting];
            var version = new TableVersion(empty, memtables, [.. written.NewestFirst, .. below.Tables], below.Durable);
            below.Release();
            return version;
        }
    }

    /// <summary>Releases the tables. If they were not committed, the next start deletes them.</summary>
    public void Dispose()
    {
        foreach (var table in Tables())
            table.Release();
    }

    private void Rotate(long sizeBytesMin)
    {
        foreach (ref var memtable in open.AsSpan())
        {
            if (memtable is null || memtable.EntryBytes < sizeBytesMin)
                continue;
            unwritten.Enqueue(memtable);
            memtable = null;
        }
    }
}
