using System.Numerics;
using Lutra.Storage.Measures;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Verified blocks of all tables, in a bounded amount of memory outside the collected heap. A hit takes no lock, copies nothing and
/// allocates nothing. A block that was used since the last look gets a second chance before it is evicted. Its memory is used again when no
/// reader can still hold it.
/// </summary>
internal sealed class BlockCache(long capacityBytes)
{
    // The part of the capacity that is for evicted blocks and blocks that are being read. If long reads hold all of it, nothing new is
    // cached until they end.
    private const int SpareShare = 8;

    private const int BytesPerBucket = 4096;

    // Chains of buffers. A dictionary would take two more objects for each block, and every full collection has to visit them.
    private readonly NativeBuffer?[] buckets = new NativeBuffer?[BitOperations.RoundUpToPowerOf2((uint)(capacityBytes / BytesPerBucket) + 1)];
    private readonly ReadEpochs epochs = new();
    private readonly Lock changing = new();
    private readonly Queue<NativeBuffer> oldestFirst = new();
    private readonly Queue<(long Epoch, NativeBuffer Buffer)> evicted = new();
    private readonly HashSet<ulong> goneTables = [];
    private readonly BlockMemory memory = new(capacityBytes);
    private long cachedBytes;
    private long evictedBytes;

    // Views may outlive their store, so what is left is freed when nobody refers to the cache.
    ~BlockCache()
    {
        foreach (var buffer in oldestFirst)
            memory.Return(buffer);
        foreach (var (_, buffer) in evicted)
            memory.Return(buffer);
        memory.FreeUnused();
    }

    public long CapacityBytes => capacityBytes;

    /// <summary>Null if misses are not measured.</summary>
    public ReadLatency? Latency { get; init; }

    /// <summary>Includes evicted blocks that readers may still hold.</summary>
    public long UsedBytes => memory.UsedBytes;

    /// <summary>Blocks that were looked for here, and then read from their files. A sample's do not count.</summary>
    public Counter Misses { get; } = new();

    /// <summary>How often there was no room for a block, because readers held the spare memory.</summary>
    public Counter Refusals { get; } = new();

    /// <summary>The memory of all blocks that have left the cache since it was created.</summary>
    public long EvictedBytes => Volatile.Read(ref evictedBytes);

    /// <summary>
    /// A long read should end and begin again once this much has been evicted. Memory stays held until the following read has ended too,
    /// so such a reader takes half of the spare memory.
    /// </summary>
    public long EvictedBytesPerRead => capacityBytes / SpareShare / 4;

    /// <summary>Begins a read. Blocks that it finds stay valid until <see cref="Exit"/> with the result.</summary>
    public long Enter() => epochs.Enter();

    public void Exit(long read) => epochs.Exit(read);

    public Block? Find(ulong table, long offset)
    {
        var buffer = Volatile.Read(ref BucketOf((table, offset)));
        while (buffer is not null && buffer.Key != (table, offset))
            buffer = Volatile.Read(ref buffer.Next);
        if (buffer is { WasUsed: false })
            buffer.WasUsed = true;
        return buffer?.Block;
    }

    /// <summary>Memory for a block, which goes to <see cref="Add"/>, <see cref="ReturnLater"/> or <see cref="Return"/>; null if there is no room.</summary>
    public NativeBuffer? TryRent(int sizeBytes)
    {
        // One long value must not evict everything else.
        if (sizeBytes > capacityBytes / SpareShare)
            return null;
        lock (changing)
        {
            ReturnEvicted();
            var buffer = memory.TryRent(sizeBytes);
            if (buffer is null)
            {
                CoveragePoints.CacheHeldByReaders.Hit();
                Refusals.Add();
            }
            return buffer;
        }
    }

    public void Return(NativeBuffer buffer)
    {
        lock (changing)
            memory.Return(buffer);
    }

    /// <summary>Returns the memory of a block that is not worth caching, once the reads under way have ended.</summary>
    public void ReturnLater(NativeBuffer buffer)
    {
        lock (changing)
            Retire(buffer);
    }

    /// <summary>
    /// Adds a block that was read into rented memory. If another reader was faster, the result is that reader's block.
    /// </summary>
    public Block Add(ulong table, long offset, Block block, NativeBuffer buffer)
    {
        lock (changing)
        {
            if (Find(table, offset) is { } other)
            {
                memory.Return(buffer);
                return other;
            }
            ref var bucket = ref BucketOf((table, offset));
            (buffer.Key, buffer.Block, buffer.Next) = ((table, offset), block, bucket);
            Volatile.Write(ref bucket, buffer);
            oldestFirst.Enqueue(buffer);
            cachedBytes += BlockMemory.Reserved(buffer.SizeBytes);
            while (cachedBytes > capacityBytes - (capacityBytes / SpareShare))
                EvictOldest();
            return block;
        }
    }

    /// <summary>Notes that nobody will read a table again.</summary>
    public void MarkGone(ulong table)
    {
        lock (changing)
            goneTables.Add(table);
    }

    /// <summary>Evicts the blocks of all tables that are gone. This visits every block, so it is not done for each table.</summary>
    public void EvictGone()
    {
        lock (changing)
        {
            if (goneTables.Count == 0)
                return;
            for (var left = oldestFirst.Count; left > 0; left--)
            {
                var buffer = oldestFirst.Dequeue();
                if (goneTables.Contains(buffer.Key.Table))
                    Evict(buffer);
                else
                    oldestFirst.Enqueue(buffer);
            }
            goneTables.Clear();
            ReturnEvicted();
        }
    }

    /// <summary>Gives back to the system the memory of evicted blocks, which is otherwise kept for the next ones.</summary>
    public void FreeUnused()
    {
        lock (changing)
        {
            ReturnEvicted();
            memory.FreeUnused();
        }
    }

    private ref NativeBuffer? BucketOf((ulong Table, long Offset) key)
    {
        var hash = BitOperations.Crc32C((uint)key.Table, (ulong)key.Offset);
        return ref buckets[hash & (buckets.Length - 1)];
    }

    private void EvictOldest()
    {
        var oldest = oldestFirst.Dequeue();
        if (oldest.WasUsed)
        {
            oldest.WasUsed = false;
            oldestFirst.Enqueue(oldest);
            return;
        }
        Evict(oldest);
    }

    private void Evict(NativeBuffer buffer)
    {
        // It keeps its own link, so a reader that has reached it finds the rest of the chain.
        ref var link = ref BucketOf(buffer.Key);
        while (link != buffer)
            link = ref link!.Next;
        Volatile.Write(ref link, buffer.Next);
        cachedBytes -= BlockMemory.Reserved(buffer.SizeBytes);
        Retire(buffer);
    }

    private void Retire(NativeBuffer buffer)
    {
        evicted.Enqueue((epochs.Current, buffer));
        Volatile.Write(ref evictedBytes, evictedBytes + BlockMemory.Reserved(buffer.SizeBytes));
    }

    private void ReturnEvicted()
    {
        while (evicted.TryPeek(out var oldest))
        {
            // The epoch only advances here, under the lock, so a block is removed and its epoch noted at one moment.
            while (epochs.Current < oldest.Epoch + 2)
            {
                if (!epochs.TryAdvance())
                    return;
            }
            evicted.Dequeue();
            memory.Return(oldest.Buffer);
        }
    }
}
