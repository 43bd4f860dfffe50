using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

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
    private readonly bool hasBlobs;
    private readonly LowestVersions lowest = new();
    private readonly TableBytes output = new();
    private byte[] lastKey = [];
    private int lastKeyBytes;
    private ulong lastVersion;
    private long keyCount;
    private byte[] smallestKey = [];

    /// <param name="blockBytes">The approximate size of a block; at most <see cref="Block.SharedBytesMax"/>.</param>
    /// <param name="keyCountMax">At least the number of distinct keys: it determines the size of the filter.</param>
    public TableWriter(int blockBytes, long keyCountMax)
        : this(blockBytes, keyCountMax, hasBlobs: false)
    {
    }

    private TableWriter(int blockBytes, long keyCountMax, bool hasBlobs)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(blockBytes, Block.SharedBytesMax);
        newest = new TreeWriter(blockBytes, hasBlobs, output);
        older = new TreeWriter(blockBytes, hasBlobs, output);
        this.hasBlobs = hasBlobs;
        filter = TableFilter.For(keyCountMax);
    }

    /// <summary>Encoded bytes that are not yet written to the file; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Pending => output.Pending;

    public long EntryCount { get; private set; }

    public ReadOnlySpan<byte> LastKey => lastKey.AsSpan(0, lastKeyBytes);

    public long LengthBytes => output.LengthBytes;

    /// <summary>
    /// Each blob has a block of its own. Index blocks have half the usual size, because a scan reads one for each blob. The filter is as
    /// small as possible, because readers ask only for blobs that exist.
    /// </summary>
    public static TableWriter ForBlobs(int blockBytes) => new(blockBytes / 2, keyCountMax: 0, hasBlobs: true);

    /// <param name="isReference">The value is a <see cref="BlobReference"/>.</param>
    public void Append(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value, bool isReference = false)
    {
        var last = LastKey;
        if (EntryCount == 0)
        {
            Span<byte> header = stackalloc byte[TableHeader.SizeBytes];
            TableHeader.Write(header, hasBlobs);
            output.Append(header);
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
            newest.Append(key, version, value, isReference);
        }
        else
        {
            older.Append(key, version, value, isReference);
        }
        lowest.Add(key, version);
        lastVersion = version;
        EntryCount++;
    }

    /// <summary>Ends the table, which has at least one entry. The last bytes are then pending.</summary>
    public TableSummary Finish()
    {
        var (newestRoot, olderRoot) = (newest.Finish(), older.Finish());
        var filterBlock = output.Append(filter.Finish(LengthBytes));
        var footer = new TableFooter(EntryCount, keyCount, newestRoot, olderRoot, filterBlock, output.Checksum);
        Span<byte> footerBytes = stackalloc byte[TableFooter.SizeBytes];
        footer.Write(footerBytes, LengthBytes);
        output.Append(footerBytes);
        return new TableSummary(LengthBytes, output.Checksum, smallestKey, LastKey.ToArray(), lowest);
    }

    /// <summary>The caller has written the pending bytes.</summary>
    public void ClearPending() => output.ClearPending();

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
