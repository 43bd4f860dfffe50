using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Holds the small blocks that the lookups of a sample have read past the cache, which nobody else is likely to read. One thread uses it.
/// </summary>
internal sealed class SampleMemory
{
    // Each block is in one of the first arrays, and the others are free.
    private readonly Dictionary<(ulong Table, long Offset), Block> blocks = [];
    private readonly List<byte[]> arrays = [];

    public Block? Find(ulong table, long offset) => blocks.GetValueOrDefault((table, offset));

    /// <summary>The memory for the block that is added next.</summary>
    public ArraySegment<byte> Next(int lengthBytes)
    {
        if (arrays.Count == blocks.Count)
            arrays.Add(GC.AllocateUninitializedArray<byte>(Block.SharedBytesMax));
        return new(arrays[blocks.Count], 0, lengthBytes);
    }

    public Block Add(ulong table, long offset, Block block) => blocks[(table, offset)] = block;

    /// <summary>Invalidates all blocks.</summary>
    public void Reset() => blocks.Clear();
}
