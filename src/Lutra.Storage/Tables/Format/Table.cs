using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// An immutable sorted table on disk, for any number of threads. The filter is read when it is first needed. Reference-counted: the last
/// release closes the file, and passes it on for deletion if the manifest no longer has it.
/// </summary>
internal sealed class Table
{
    /// <summary>
    /// The maximum size of a block. Blocks have about the configured size, or one entry, or two index entries, and the longest of these are
    /// smaller.
    /// </summary>
    private const int BlockBytesMax = TableStore.ValueBytesMax + (4 * TableStore.KeyBytesMax);

    // Null if the file is missing.
    private readonly IFile? file;
    private readonly BlockCache cache;
    private readonly Action<Table> unused;
    private int holders = 1;
    private TableFilter? filter;
    private bool isFilterDamaged;

    // The last small block that bypassed the cache, so that lookups of adjacent keys read it once.
    private volatile HeapBlock? bypassed;

    private Table(string path, ManifestTable record, IFile? file, BlockCache cache, Action<Table> unused, bool isDamaged = false)
    {
        Path = path;
        Record = record;
        this.file = file;
        this.cache = cache;
        this.unused = unused;
        if (isDamaged)
        {
            // A blob's key begins with the highest byte of its group, and no key of the keyspace begins with 0.
            HasBlobs = record.SmallestKey.Span is [0, ..];
            Footer = SalvageFooter();
        }
        else
        {
            (HasBlobs, Footer) = ReadEnds(file!);
        }
        Newest = new TableTree(this, Footer.Newest);
        Older = Footer.Older == default ? null : new TableTree(this, Footer.Older);
    }

    public string Path { get; }

    public ManifestTable Record { get; }

    public TableFooter Footer { get; }

    /// <summary>It is one of the <see cref="BlobTables"/>, and belongs to no run.</summary>
    public bool HasBlobs { get; }

    /// <summary>The newest version of each key in the table.</summary>
    public TableTree Newest { get; }

    /// <summary>The older versions; null if every key has only one.</summary>
    public TableTree? Older { get; }

    /// <summary>The durable manifest no longer has this table.</summary>
    public bool IsObsolete { get; set; }

    /// <summary>Reads only header and footer. The caller owns the reference.</summary>
    /// <exception cref="DamagedFileException">It is not the file that the manifest describes.</exception>
    public static Table Open(IFiles files, ManifestTable record, BlockCache cache, Action<Table> unused)
    {
        if (!files.Exists(record.Path))
            throw new DamagedFileException(record.Path, 0, "the table is listed in the manifest, but the file is missing");
        return Open(files, record.Path, record, cache, unused);
    }

    /// <summary>The same for a table at another path: one that was received and is not part of the state yet.</summary>
    public static Table Open(IFiles files, string path, ManifestTable record, BlockCache cache, Action<Table> unused)
    {
        var file = files.Open(path, writable: false);
        try
        {
            var length = file.Length;
            if (length != record.LengthBytes)
                throw new DamagedFileException(path, length, $"the table has {length} bytes, but the manifest lists {record.LengthBytes}");
            return new Table(path, record, file, cache, unused);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Also opens a table that is missing or has damaged ends. It may then lack its older versions. Without a root, each read finds damage.
    /// </summary>
    public static Table Salvage(IFiles files, ManifestTable record, BlockCache cache)
    {
        try
        {
            return Open(files, record, cache, _ => { });
        }
        catch (DamagedFileException)
        {
            var file = files.Exists(record.Path) ? files.Open(record.Path, writable: false) : null;
            return new Table(record.Path, record, file, cache, _ => { }, isDamaged: true);
        }
    }

    private TableFooter SalvageFooter()
    {
        var (bytes, offset) = (new byte[TableFooter.SizeBytes], Record.LengthBytes - TableFooter.SizeBytes);
        try
        {
            return TableFooter.Read(bytes.AsSpan(0, ReadRaw(bytes, offset)), Path, offset);
        }
        catch (DamagedFileException)
        {
            return new TableFooter(0, 0, FooterSalvage.FindRoot(this) ?? new TreeRoot(default, 1), default, default, 0);
        }
    }

    private static (bool HasBlobs, TableFooter Footer) ReadEnds(IFile file)
    {
        var length = file.Length;
        if (length < TableHeader.SizeBytes + TableFooter.SizeBytes)
            throw new DamagedFileException(file.Path, length, "too short for a table");
        Span<byte> header = stackalloc byte[TableHeader.SizeBytes];
        file.Read(header, 0);
        var hasBlobs = TableHeader.Check(header, file.Path);
        Span<byte> footer = stackalloc byte[TableFooter.SizeBytes];
        file.Read(footer, length - TableFooter.SizeBytes);
        return (hasBlobs, TableFooter.Read(footer, file.Path, length - TableFooter.SizeBytes));
    }

    public void Hold() => Interlocked.Increment(ref holders);

    public void Release()
    {
        if (Interlocked.Decrement(ref holders) > 0)
            return;
        file?.Dispose();
        if (!IsObsolete)
            return;
        cache.MarkGone(Record.Number);
        unused(this);
    }

    /// <summary>Removes the blocks of this unused table from the cache, and those of all others that have become unused.</summary>
    public void LeaveCache() => cache.EvictGone();

    public int ReadRaw(Span<byte> target, long offset) => file?.Read(target, offset) ?? 0;

    /// <summary>False if the bounds or the filter rule out such a version.</summary>
    public bool MayHave(ReadOnlySpan<byte> key, ulong hash, ulong versionMax) =>
        key.SequenceCompareTo(Record.SmallestKey.Span) >= 0 && key.SequenceCompareTo(Record.LargestKey.Span) <= 0
        && Record.Lowest?.AreAllAbove(key, versionMax) != true && MayContain(hash);

    /// <summary>The newest version at or below <paramref name="versionMax"/>.</summary>
    /// <param name="hash">The <see cref="KeyHash"/> of <paramref name="key"/>.</param>
    /// <param name="part">How much is needed of a large value.</param>
    public bool TryGet(ReadOnlySpan<byte> key, ulong hash, ulong versionMax, ValuePart part, out StoredEntry found)
    {
        found = default;
        if (!MayHave(key, hash, versionMax) || !Newest.TryGet(key, ulong.MaxValue, part, out found))
            return false;
        return found.Version <= versionMax || TryGetOlder(key, versionMax, part, out found);
    }

    /// <summary>The same among the versions that are not the newest.</summary>
    public bool TryGetOlder(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out StoredEntry found)
    {
        CoveragePoints.OlderVersionRead.Hit();
        if (Older is { } older)
            return older.TryGet(key, versionMax, part, out found);
        found = default;
        return false;
    }

    /// <summary>
    /// The block of entries at this offset. Null if something else is there, and for a few blocks that the index finds only by key.
    /// </summary>
    /// <remarks>A blob is not read: its block has only the key.</remarks>
    public Block? FindBlockAt(long offset) => Newest.FindBlockAt(offset) ?? Older?.FindBlockAt(offset);

    /// <summary>The same for a position in several tables, as if they were concatenated.</summary>
    /// <returns>The index of the table, and its block.</returns>
    public static (int Table, Block? Block) FindBlockIn(Table[] tables, long place)
    {
        var table = 0;
        while (place >= tables[table].Record.LengthBytes)
            place -= tables[table++].Record.LengthBytes;
        return (table, tables[table].FindBlockAt(place));
    }

    /// <summary>Where the newest versions from this key on begin; an empty block at the end if there are none. Needs no epoch.</summary>
    public BlockHandle Locate(ReadOnlySpan<byte> key)
    {
        using var scope = new LookupScope(cache);
        return Newest.Locate(key) ?? new BlockHandle(Record.LengthBytes, 0);
    }

    public TableFilter Filter() =>
        filter ??= TableFilter.Parse(ReadChecked(Footer.Filter, TableFilter.SizeBytesMax), Path, Footer.Filter.Offset);

    /// <summary>
    /// Reads and verifies the block below an index entry, which has the last key and version of the block. The result is valid as long as
    /// the view.
    /// </summary>
    /// <param name="keeps">Whether to add it to the cache.</param>
    public Block ReadChild(BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion, bool keeps = true) =>
        FindCached(handle) ?? ReadIntoCache(handle, lastKey, lastVersion, keeps) ?? ReadIntoHeap(handle, lastKey, lastVersion);

    /// <summary>
    /// The same for a block of entries. While requests wait for the disk, detached lookups do not add it to the cache: they can be so much
    /// faster that they would evict what was read ahead, and use up the spare memory during one slow read. Those of a sample never do.
    /// </summary>
    public Block ReadLeaf(BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion)
    {
        if (FindCached(handle) is { } cached)
            return cached;
        if (LookupScope.Sample is { } sample)
            return handle.IsLarge ? ReadIntoHeap(handle, lastKey, lastVersion) : ReadIntoSample(sample, handle, lastKey, lastVersion);
        if (!LookupScope.IsDetached || cache.Latency is not { IsSlow: true })
            return ReadChild(handle, lastKey, lastVersion);
        if (bypassed is { } last && last.Offset == handle.Offset)
            return last.Block;
        var block = ReadIntoHeap(handle, lastKey, lastVersion);
        bypassed = handle.IsLarge ? null : new HeapBlock(handle.Offset, block);
        return block;
    }

    public Block? FindCached(BlockHandle handle) => cache.Find(Record.Number, handle.Offset);

    /// <summary>Reads a block into memory of the cache; null if that has no room.</summary>
    public Block? ReadIntoCache(BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion, bool keeps)
    {
        CheckPlace(handle, BlockBytesMax);
        if (cache.TryRent(handle.LengthBytes) is not { } buffer)
            return null;
        Block block;
        try
        {
            ReadMissed(buffer.GetSpan(), handle);
            block = Expect(Block.Parse(buffer, Path, handle.Offset), handle, lastKey, lastVersion);
        }
        catch
        {
            cache.Return(buffer);
            throw;
        }
        if (keeps)
            return cache.Add(Record.Number, handle.Offset, block, buffer);
        cache.ReturnLater(buffer);
        return block;
    }

    /// <summary>Reads a block for a scan. The result is valid until its memory is returned.</summary>
    public Block ReadChild(BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion, ScanMemory scan)
    {
        CheckPlace(handle, BlockBytesMax);
        var bytes = new ArraySegment<byte>(scan.Take(handle.LengthBytes), 0, handle.LengthBytes);
        ReadInto(bytes, handle);
        return Expect(Block.Parse(bytes, Path, handle.Offset), handle, lastKey, lastVersion);
    }

    /// <summary>Called before anything of that size is allocated.</summary>
    public Block Read(BlockHandle handle) => Block.Parse(ReadChecked(handle, BlockBytesMax), Path, handle.Offset);

    private Block ReadIntoHeap(BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion)
    {
        CheckPlace(handle, BlockBytesMax);
        var bytes = GC.AllocateUninitializedArray<byte>(handle.LengthBytes);
        ReadMissed(bytes, handle);
        return Expect(Block.Parse(bytes, Path, handle.Offset), handle, lastKey, lastVersion);
    }

    private Block ReadIntoSample(SampleMemory sample, BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion)
    {
        if (sample.Find(Record.Number, handle.Offset) is { } known)
            return known;
        CheckPlace(handle, BlockBytesMax);
        var bytes = sample.Next(handle.LengthBytes);
        ReadMissed(bytes, handle);
        return sample.Add(Record.Number, handle.Offset, Expect(Block.Parse(bytes, Path, handle.Offset), handle, lastKey, lastVersion));
    }

    /// <summary>All misses of requests are timed, even without room in the cache. Fast ones of long work would hide them.</summary>
    private void ReadMissed(Span<byte> target, BlockHandle handle)
    {
        if (LookupScope.Sample is null)
            cache.Misses.Add();
        var began = cache.Latency?.Start() ?? 0;
        ReadInto(target, handle);
        if (!LookupScope.IsDetached)
            cache.Latency?.Stop(began, handle.LengthBytes);
    }

    private bool MayContain(ulong hash)
    {
        try
        {
            return isFilterDamaged || Filter().MayContain(hash);
        }
        catch (DamagedFileException)
        {
            // The index gives the same answer. The scrubber reports the damage.
            return isFilterDamaged = true;
        }
    }

    private Block Expect(Block block, BlockHandle handle, ReadOnlySpan<byte> lastKey, ulong lastVersion)
    {
        var last = block.Count - 1;
        return block.Version(last) == lastVersion && block.Key(last).SequenceEqual(lastKey)
            ? block
            : throw new DamagedFileException(Path, handle.Offset, "the block does not match its index entry");
    }

    private byte[] ReadChecked(BlockHandle handle, int lengthBytesMax)
    {
        CheckPlace(handle, lengthBytesMax);
        var bytes = GC.AllocateUninitializedArray<byte>(handle.LengthBytes);
        ReadInto(bytes, handle);
        return bytes;
    }

    /// <summary>Called before anything of that size is allocated.</summary>
    private void CheckPlace(BlockHandle handle, int lengthBytesMax)
    {
        var isWithin = handle.Offset >= TableHeader.SizeBytes && handle.Offset <= Record.LengthBytes - handle.LengthBytes;
        if (!isWithin || handle.LengthBytes <= 0 || handle.LengthBytes > lengthBytesMax)
            throw new DamagedFileException(Path, handle.Offset, $"a block of {handle.LengthBytes} bytes extends beyond the table");
    }

    private void ReadInto(Span<byte> target, BlockHandle handle)
    {
        var read = ReadRaw(target, handle.Offset);
        if (read != target.Length)
            throw new DamagedFileException(Path, handle.Offset + read, "the table is truncated in the middle of a block");
    }

    private sealed record HeapBlock(long Offset, Block Block);
}
