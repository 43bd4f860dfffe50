using System.Buffers.Binary;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// The root of a tree of blocks: its location (12 bytes), u32 index levels; little-endian. All zeros if there is no tree.
/// </summary>
/// <param name="Block">The root, which is an index block.</param>
/// <param name="IndexLevels">The number of index blocks on the path to an entry, at least 1.</param>
internal readonly record struct TreeRoot(BlockHandle Block, int IndexLevels)
{
    /// <summary>Index blocks have at least two children, except the root of a small tree, so no real tree is deeper.</summary>
    public const int IndexLevelsMax = 40;

    public bool IsPlausible => IndexLevels is >= 1 and <= IndexLevelsMax;

    public void Write(Span<byte> target)
    {
        Block.Write(target);
        BinaryPrimitives.WriteInt32LittleEndian(target[BlockHandle.SizeBytes..], IndexLevels);
    }

    public static TreeRoot Read(ReadOnlySpan<byte> source) =>
        new(BlockHandle.Read(source), BinaryPrimitives.ReadInt32LittleEndian(source[BlockHandle.SizeBytes..]));
}
