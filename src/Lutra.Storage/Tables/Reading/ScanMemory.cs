using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Memory for the blocks of a scan, which reads everything once. They would evict the cached blocks that others use. Each block's memory is
/// used again after the cursor has left it, so that a merge of gigabytes leaves no garbage behind. For one thread at a time.
/// </summary>
/// <param name="reuses">False leaves the blocks to the garbage collector, so that values stay valid after the cursor has moved.</param>
internal sealed class ScanMemory(bool reuses = true)
{
    /// <summary>Longer values are rare. Their memory is not kept.</summary>
    private const int KeptBytesMax = 4 * 1024 * 1024;

    /// <summary>They take up to 2 MiB.</summary>
    private const int IndexesMax = 256;

    private readonly Stack<byte[]> shared = [];

    // A scan takes turns between blob tables, but reads each in order, so its next blob there is mostly in the same index block.
    private readonly Dictionary<TableTree, Block> indexes = [];
    private TableTree? lastIndexed;
    private byte[] large = [];

    /// <returns>At least this many bytes.</returns>
    public byte[] Take(int sizeBytes)
    {
        if (sizeBytes <= Block.SharedBytesMax)
            return shared.TryPop(out var same) ? same : GC.AllocateUninitializedArray<byte>(Block.SharedBytesMax);
        if (sizeBytes > large.Length)
            return GC.AllocateUninitializedArray<byte>(sizeBytes + (sizeBytes / 8));
        var taken = large;
        large = [];
        return taken;
    }

    /// <summary>Ends the use of a block.</summary>
    public void Return(Block block)
    {
        if (!reuses)
            return;
        var memory = block.HeapMemory;
        Spoil(memory);
        if (memory.Length == Block.SharedBytesMax)
            shared.Push(memory);
        else if (memory.Length > large.Length && memory.Length < KeptBytesMax)
            large = memory;
    }

    /// <summary>Takes over a block of the lowest index, in place of the tree's previous one. It is valid until the next call.</summary>
    public void KeepIndex(TableTree tree, Block index)
    {
        // At the limit the others stay: evicting the oldest would evict each just before its turn.
        if (indexes.Remove(tree, out var previous) || (indexes.Count == IndexesMax && indexes.Remove(lastIndexed!, out previous)))
            Return(previous);
        (indexes[tree], lastIndexed) = (index, tree);
    }

    /// <summary>The kept index block of a tree, if this entry lies within its range.</summary>
    public Block? IndexAround(TableTree tree, ReadOnlySpan<byte> key, ulong version) =>
        indexes.TryGetValue(tree, out var index) && EntryOrder.Compare(index.Key(0), index.Version(0), key, version) <= 0
        && EntryOrder.Compare(index.Key(index.Count - 1), index.Version(index.Count - 1), key, version) >= 0
            ? index
            : null;

    /// <summary>Lets tests fail if somebody uses a block after the cursor has left it.</summary>
    [System.Diagnostics.Conditional("DEBUG")]
    private static void Spoil(byte[] memory) => memory.AsSpan().Fill(0xDD);
}
