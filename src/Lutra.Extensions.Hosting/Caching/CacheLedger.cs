using System.Buffers.Binary;
using Lutra.Recipes.Keys;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// The size of a cache with its history, in a key that all replicas share: what was live at the compact revision, plus all that was
/// written since. Thread-safe.
/// </summary>
internal sealed class CacheLedger(ILutraClient store, CacheKeys keys)
{
    private const int KeyOverheadBytes = 100;

    private long usedBytes;

    /// <summary>As last read or written.</summary>
    public long UsedBytes => Volatile.Read(ref usedBytes);

    /// <summary>The key is also stored with its lease, with its deletion, and in the index of both revisions.</summary>
    public static long CostOf(ReadOnlyMemory<byte> key, long valueBytes) => KeyOverheadBytes + (5L * key.Length) + valueBytes;

    /// <param name="amount">The bytes to add, given those in use.</param>
    /// <returns>The bytes added.</returns>
    public async Task<long> AddAsync(Func<long, long> amount)
    {
        long added = 0;
        await UpdateAsync(known => known with { Written = known.Written + (added = amount(known.Used)) }).ConfigureAwait(false);
        return added;
    }

    /// <summary>Deducts what compactions have freed. The first replica to notice one reads the whole cache.</summary>
    public async Task ReclaimAsync()
    {
        var (current, _, newest) = await ReadAsync(at: default).ConfigureAwait(false);
        Volatile.Write(ref usedBytes, current.Used);
        var (compacted, oldest) = (Math.Clamp(current.MeasuredAt, 1, newest.Value), newest.Value);
        if (await IsReadableAsync(compacted).ConfigureAwait(false))
            return;

        // Not every store reports its compact revision, or to every user.
        while (oldest - compacted > 1)
        {
            var middle = compacted + ((oldest - compacted) / 2);
            (compacted, oldest) = await IsReadableAsync(middle).ConfigureAwait(false) ? (compacted, middle) : (middle, oldest);
        }

        var freed = (await ReadAsync(new Revision(oldest)).ConfigureAwait(false)).Totals.Written;
        var live = new RangePager(store) { FirstPageKeys = 2 }.KeysAsync(new(keys.All, Revision: new(oldest)), CancellationToken.None);
        await foreach (var found in live.ConfigureAwait(false))
            freed -= CostOf(found.Key, found.Value.Length);
        await UpdateAsync(known => known.MeasuredAt == current.MeasuredAt
            ? known with { Freed = Math.Min(freed, known.Written), MeasuredAt = oldest }
            : known).ConfigureAwait(false);
    }

    private async Task UpdateAsync(Func<Totals, Totals> update)
    {
        while (true)
        {
            var (known, writtenAt, _) = await ReadAsync(at: default).ConfigureAwait(false);
            var next = update(known);
            var write = new TransactionOperation(
                [CacheKeys.IsUnchanged(keys.Size, writtenAt)], [new PutOperation(keys.Size.From, next.ToBytes())], []);
            if (next == known || (await store.TransactAsync(write).ConfigureAwait(false)).Succeeded)
            {
                Volatile.Write(ref usedBytes, next.Used);
                return;
            }
        }
    }

    private async Task<(Totals Totals, Revision WrittenAt, Revision Newest)> ReadAsync(Revision at)
    {
        var read = await store.RangeAsync(new RangeOperation(keys.Size, Revision: at)).ConfigureAwait(false);
        return read.KeyValues is [var found]
            ? (Totals.Read(found.Value.Span), found.ModRevision, read.Revision)
            : (default, default, read.Revision);
    }

    private async Task<bool> IsReadableAsync(long revision)
    {
        try
        {
            await ReadAsync(new Revision(revision)).ConfigureAwait(false);
            return true;
        }
        catch (LutraException gone) when (gone.Error == LutraError.Compacted)
        {
            return false;
        }
    }

    /// <param name="MeasuredAt">The compact revision for which <paramref name="Freed"/> was measured.</param>
    private readonly record struct Totals(long Written, long Freed, long MeasuredAt)
    {
        private const int SizeBytes = 24;

        public long Used => Written - Freed;

        public static Totals Read(ReadOnlySpan<byte> bytes) => bytes.Length < SizeBytes ? default : new(
            BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]));

        public byte[] ToBytes()
        {
            var bytes = new byte[SizeBytes];
            BinaryPrimitives.WriteInt64LittleEndian(bytes, Written);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), Freed);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), MeasuredAt);
            return bytes;
        }
    }
}
