using Lutra.Storage.Checksums;

namespace Lutra.Storage.Tables;

/// <summary>
/// Encodes sorted entries as a table: header, the blocks of two trees, filter, footer. The newest version of each key goes to one tree and
/// the older versions to the other, so reads of the newest version skip nothing. The caller writes <see cref="Pending"/> to the file from
/// time to time.
/// </summary>
internal sealed class TableWriter
{
    private readonly TreeWriter newest;
    private readonly TreeWriter older;
    private readonly TableFilter filter;
    private readonly TableFormat format;
    private readonly LowestVersions lowest = new();
    private byte[] pending = new byte[64 * 1024];
    private int pendingBytes;
    private byte[] lastKey = [];
    private int lastKeyBytes;
    private ulong lastVersion;
    private long keyCount;
    private byte[] smallestKey = [];

    /// <param name="blockBytes">The approximate size of a block; at most <see cref="Block.SharedBytesMax"/>.</param>
    /// <param name="keyCountMax">At least the number of distinct keys: it determines the size of the filter.</param>
    public TableWriter(int blockBytes, long keyCountMax, TableFormat format = TableFormat.Version2)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(blockBytes, Block.SharedBytesMax);
        newest = new TreeWriter(blockBytes, format, Emit);
        older = new TreeWriter(blockBytes, format, Emit);
        this.format = format;
        filter = TableFilter.For(keyCountMax);
    }

    /// <summary>Encoded bytes that are not yet written to the file; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Pending => pending.AsMemory(0, pendingBytes);

    public long EntryCount { get; private set; }

    public long LengthBytes { get; private set; }

    /// <summary>CRC32C of all bytes so far.</summary>
    public uint Checksum { get; private set; }

    public void Append(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        var last = lastKey.AsSpan(0, lastKeyBytes);
        if (EntryCount == 0)
        {
            Span<byte> header = stackalloc byte[TableHeader.SizeBytes];
            TableHeader.Write(header, format);
            Emit(header);
            smallestKey = key.ToArray();
        }
        else if (EntryOrder.Compare(last, lastVersion, key, version) >= 0)
        {
            throw new InvalidOperationException("Table entries must be added in order, without duplicates.");
        }
        if (EntryCount == 0 || !last.SequenceEqual(key))
        {
            filter.Add(KeyHash.Of(key));
            keyCount++;
            Remember(key);
            newest.Append(key, version, value);
        }
        else
        {
            older.Append(key, version, value);
        }
        lowest.Add(key, version);
        lastVersion = version;
        EntryCount++;
    }

    /// <summary>Ends the table, which has at least one entry. The last bytes are then pending.</summary>
    public TableSummary Finish()
    {
        var (newestRoot, olderRoot) = (newest.Finish(), older.Finish());
        var filterAt = LengthBytes;
        var filterBytes = filter.Finish(filterAt);
        Emit(filterBytes);
        var footer = new TableFooter(EntryCount, keyCount, newestRoot, olderRoot, new BlockHandle(filterAt, filterBytes.Length), Checksum);
        Span<byte> footerBytes = stackalloc byte[TableFooter.SizeBytes];
        footer.Write(footerBytes, LengthBytes);
        Emit(footerBytes);
        return new TableSummary(LengthBytes, Checksum, smallestKey, lastKey.AsSpan(0, lastKeyBytes).ToArray(), lowest);
    }

    /// <summary>The caller has written the pending bytes.</summary>
    public void ClearPending() => pendingBytes = 0;

    private BlockHandle Emit(BlockBuilder block)
    {
        var offset = LengthBytes;
        var bytes = block.Finish(offset);
        Emit(bytes);
        block.Clear();
        return new BlockHandle(offset, bytes.Length);
    }

    private void Emit(ReadOnlySpan<byte> bytes)
    {
        if (pending.Length - pendingBytes < bytes.Length)
            Array.Resize(ref pending, Math.Max(checked(pendingBytes + bytes.Length), pending.Length * 2));
        bytes.CopyTo(pending.AsSpan(pendingBytes));
        pendingBytes += bytes.Length;
        LengthBytes += bytes.Length;
        Checksum = Crc32C.Extend(Checksum, bytes);
    }

    private void Remember(ReadOnlySpan<byte> key)
    {
        if (lastKey.Length < key.Length)
            lastKey = new byte[Math.Max(key.Length, 128)];
        key.CopyTo(lastKey);
        lastKeyBytes = key.Length;
    }
}

/// <param name="Checksum">CRC32C of the whole file.</param>
internal sealed record TableSummary(
    long LengthBytes, uint Checksum, ReadOnlyMemory<byte> SmallestKey, ReadOnlyMemory<byte> LargestKey, LowestVersions? Lowest = null);
