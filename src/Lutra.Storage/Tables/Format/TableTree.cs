using Lutra.Storage.Files;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Format;

/// <summary>One of the two trees of a table: sorted entries and the index above them.</summary>
internal sealed class TableTree(Table table, TreeRoot start)
{
    private Block? root;

    /// <summary>The number of index blocks on the path to an entry, including the root.</summary>
    public int IndexLevels => start.IndexLevels;

    public Block Root() => root ??= table.Read(start.Block);

    /// <summary>The block that an entry of an index block points at.</summary>
    /// <remarks>A large value is not added to the cache, or a long list would evict everything else.</remarks>
    /// <param name="scan">Memory for the block; null: the cache has it.</param>
    public Block Child(Block parent, int entry, ScanMemory? scan)
    {
        var handle = Handle(parent, entry);
        return scan is null
            ? table.ReadChild(handle, parent.Key(entry), parent.Version(entry), keeps: !handle.IsLarge)
            : table.ReadChild(handle, parent.Key(entry), parent.Version(entry), scan);
    }

    /// <summary>
    /// Whether an entry of the lowest index points at a large block. It has one entry, whose key and version are those in the index.
    /// </summary>
    public bool IsLarge(Block parent, int entry) => Handle(parent, entry).IsLarge;

    /// <summary>The first bytes of the value in a large block; empty before format 5, and for a small value.</summary>
    public static ReadOnlyMemory<byte> HeadOf(Block parent, int entry) => parent.Value(entry)[BlockHandle.SizeBytes..];

    /// <summary>The length of the value in a large block.</summary>
    public int LargeValueBytes(Block parent, int entry) =>
        Handle(parent, entry).LengthBytes - Block.EntryHeaderBytes - parent.Key(entry).Length - sizeof(int) - Block.TrailerBytes;

    /// <inheritdoc cref="Child"/>
    public Block LargeChild(Block parent, int entry, ScanMemory? scan) => ExpectLarge(Child(parent, entry, scan));

    /// <summary>The large block with exactly this entry; null if there is none.</summary>
    /// <param name="keeps">Whether to add it to the cache.</param>
    /// <param name="scan">Memory for the blocks; null: the cache has them.</param>
    public Block? FindLarge(ReadOnlySpan<byte> key, ulong version, bool keeps, ScanMemory? scan)
    {
        var index = scan?.IndexAround(this, key, version) ?? FindLowestIndex(key, version, scan);
        if (index is null)
            return null;
        var entry = index.FirstFrom(key, version);
        if (entry == index.Count || EntryOrder.Compare(index.Key(entry), index.Version(entry), key, version) != 0)
            return null;
        return ExpectLarge(keeps ? table.ReadLeaf(Handle(index, entry), key, version) : Child(index, entry, scan));
    }

    /// <summary>Finds the newest version of <paramref name="key"/> at or below <paramref name="versionMax"/> in this tree.</summary>
    /// <param name="part">How much is needed of a large value.</param>
    public bool TryGet(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out StoredEntry found)
    {
        found = default;
        var block = Root();
        for (var level = 0; level < IndexLevels; level++)
        {
            var child = block.FirstFrom(key, versionMax);
            if (child == block.Count)
                return false;
            var handle = Handle(block, child);
            var lastKey = block.Key(child);
            if (level == IndexLevels - 1 && handle.IsLarge)
            {
                if (!lastKey.SequenceEqual(key))
                    return false;
                if (IsInIndex(part, block, child))
                {
                    found = new StoredEntry(block.Version(child), HeadOf(block, child));
                    return true;
                }
            }
            var lastVersion = block.Version(child);
            block = level == IndexLevels - 1
                ? table.ReadLeaf(handle, lastKey, lastVersion)
                : table.ReadChild(handle, lastKey, lastVersion);
        }
        var entry = block.FirstFrom(key, versionMax);
        if (entry == block.Count || !block.Key(entry).SequenceEqual(key))
            return false;
        found = new StoredEntry(block.Version(entry), block.Value(entry), block.IsReference(entry));
        return true;
    }

    /// <summary>The first block that <see cref="TryGet"/> would not find in the cache.</summary>
    public ColdBlock? FindCold(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part)
    {
        var block = Root();
        for (var level = 0; level < IndexLevels && block.FirstFrom(key, versionMax) is var child && child < block.Count; level++)
        {
            var handle = Handle(block, child);
            if (level == IndexLevels - 1 && handle.IsLarge && (!block.Key(child).SequenceEqual(key) || IsInIndex(part, block, child)))
                break;
            if (table.FindCached(handle) is not { } cached)
                return new ColdBlock(table, handle, block, child);
            block = cached;
        }
        return null;
    }

    /// <inheritdoc cref="Table.FindBlockAt"/>
    public Block? FindBlockAt(long offset)
    {
        var scan = new ScanMemory();
        var block = Root();
        for (var level = 0; level < IndexLevels; level++)
        {
            // Blocks are written in the order of their keys, and each index block after those below it.
            var (child, handle) = (0, Handle(block, 0));
            while (handle.Offset + handle.LengthBytes <= offset)
            {
                if (++child == block.Count)
                    return null;
                handle = Handle(block, child);
            }
            if (level == IndexLevels - 1 && handle.Offset > offset)
                return null;
            if (level == IndexLevels - 1 && handle.IsLarge && table.HasBlobs)
                return BlockBuilder.OfKey(block.Key(child), block.Version(child));
            block = Child(block, child, scan);
        }
        return block;
    }

    /// <summary>The block with the first entry at or after this key; null if there is none. Reads only the index.</summary>
    public BlockHandle? Locate(ReadOnlySpan<byte> key) =>
        FindLowestIndex(key, ulong.MaxValue, scan: null) is { } index && index.FirstFrom(key, ulong.MaxValue) is var at && at < index.Count
            ? Handle(index, at)
            : null;

    public DamagedFileException Damaged(string reason) => new(table.Path, start.Block.Offset, reason);

    private static bool IsInIndex(ValuePart part, Block index, int entry) =>
        part == ValuePart.None || (part == ValuePart.Head && !HeadOf(index, entry).IsEmpty);

    private Block? FindLowestIndex(ReadOnlySpan<byte> key, ulong version, ScanMemory? scan)
    {
        var block = Root();
        for (var level = 1; level < IndexLevels; level++)
        {
            var (parent, entry) = (block, block.FirstFrom(key, version));
            if (entry == parent.Count)
                return null;
            block = Child(parent, entry, scan);
            if (level > 1)
                scan?.Return(parent);
        }
        if (IndexLevels > 1)
            scan?.KeepIndex(this, block);
        return block;
    }

    private Block ExpectLarge(Block block) =>
        block.Count > 1 ? throw Damaged("a large block has more than one entry")
        : block.IsReference(0) ? throw Damaged("a large block has a blob reference")
        : block;

    public BlockHandle Handle(Block index, int entry)
    {
        var value = index.ValueSpan(entry);
        return value.Length - BlockHandle.SizeBytes is 0 or BlobReference.HeadBytes
            ? BlockHandle.Read(value)
            : throw Damaged("an index entry has an invalid block reference");
    }
}
