using Lutra.Storage.Tables.Blobs;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// Builds the blocks of sorted entries and the index blocks above them. A space is the keys with the same first byte. Its first entry has
/// a marked block of its own, so that a reader of the previous space finds the end in the index, and damage to one space does not affect
/// another.
/// </summary>
/// <param name="blockBytes">At most <see cref="Block.SharedBytesMax"/>.</param>
/// <param name="hasBlobs">Every value has a block of its own, and the index repeats none of it.</param>
internal sealed class TreeWriter(int blockBytes, bool hasBlobs, TableBytes output)
{
    /// <summary>A longer value has a marked block of its own, and its head in the index, so that keys are read without it.</summary>
    public const int SharedValueBytesMax = 2 * 1024;

    private readonly BlockBuilder entries = new();

    // One builder per index level, the lowest first.
    private readonly List<BlockBuilder> index = [];

    private int space = -1;

    // Of the last entry.
    private bool beganSpace;
    private bool wasReference;

    public void Append(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value, bool isReference)
    {
        var isLarge = hasBlobs || value.Length > SharedValueBytesMax;
        var beginsSpace = !hasBlobs && !key.IsEmpty && key[0] != space;
        if (entries.Count > 0 && (isLarge || beginsSpace || beganSpace || entries.SizeWith(key.Length, value.Length) > blockBytes))
            FinishEntries();
        (beganSpace, wasReference) = (beginsSpace, isReference);
        if (beginsSpace)
            space = key[0];
        if (isLarge)
            AddToIndex(key, version, output.AppendLarge(key, version, value), level: 0, hasBlobs ? [] : value[..BlobReference.HeadBytes]);
        else
            entries.Add(key, version, value, isReference);
    }

    /// <summary>Writes the remaining blocks, the root last. Returns no root if there were no entries.</summary>
    public TreeRoot Finish()
    {
        if (entries.Count > 0)
            FinishEntries();
        if (index.Count == 0)
            return default;
        // Finishing a level adds an entry to the one above, which may create a new level. The top level is the root.
        for (var level = 0; level < index.Count - 1; level++)
            FinishBlock(index[level], level + 1);
        return new TreeRoot(output.Append(index[^1]), index.Count);
    }

    // A marked block cannot hold a reference.
    private void FinishEntries() => FinishBlock(entries, level: 0, isMarked: beganSpace && !wasReference);

    /// <summary>Writes a block and adds its last key to the index above.</summary>
    private void FinishBlock(BlockBuilder block, int level, bool isMarked = false)
    {
        var key = block.LastKey.ToArray();
        var version = block.LastVersion;
        AddToIndex(key, version, output.Append(block) with { IsMarkedLarge = isMarked }, level);
    }

    private void AddToIndex(ReadOnlySpan<byte> key, ulong version, BlockHandle handle, int level, ReadOnlySpan<byte> head = default)
    {
        Span<byte> value = stackalloc byte[BlockHandle.SizeBytes + head.Length];
        handle.Write(value);
        head.CopyTo(value[BlockHandle.SizeBytes..]);
        if (level == index.Count)
            index.Add(new BlockBuilder());
        var above = index[level];
        // At least two entries per index block, however long the keys are, so that the tree ends.
        if (above.Count >= 2 && above.SizeWith(key.Length, value.Length) > blockBytes)
            FinishBlock(above, level + 1);
        above.Add(key, version, value);
    }
}
