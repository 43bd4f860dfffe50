using System.Buffers.Binary;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Format;

/// <summary>Finds the newest versions in a table whose footer is damaged, by reading its blocks in order.</summary>
internal static class FooterSalvage
{
    /// <summary>The root of that tree; null if the damage begins before its end.</summary>
    public static TreeRoot? FindRoot(Table table)
    {
        // The blocks on the paths to the smallest key, by offset.
        Dictionary<long, (int Levels, byte[] LastKey, ulong LastVersion)> leftmost = [];
        var (newestOfLargest, previous) = (0UL, 0L);
        for (long offset = TableHeader.SizeBytes; TryRead(table, offset) is var (handle, block); offset += handle.LengthBytes)
        {
            var last = block.Count - 1;
            var isIndex = leftmost.TryGetValue(ChildAt(block, 0), out var child)
                && block.Key(0).SequenceEqual(child.LastKey) && block.Version(0) == child.LastVersion;
            if (isIndex || block.Key(0).SequenceEqual(table.Record.SmallestKey.Span))
                leftmost[offset] = (isIndex ? child.Levels + 1 : 0, block.Key(last).ToArray(), block.Version(last));
            if (block.Key(last).SequenceEqual(table.Record.LargestKey.Span) && block.Version(last) >= newestOfLargest)
            {
                // A full index block of the older versions may span all keys and precede the newest version, but then it does not
                // directly follow its last child. Blobs are written in order.
                if (isIndex && (table.HasBlobs || ChildAt(block, last) == previous))
                    return new TreeRoot(handle, child.Levels + 1);
                newestOfLargest = block.Version(last);
            }

            previous = offset;
        }

        return null;
    }

    private static long ChildAt(Block block, int entry) =>
        block.ValueSpan(entry) is { Length: >= BlockHandle.SizeBytes } value ? BlockHandle.Read(value).Offset : -1;

    /// <summary>The entries of a block end where a key length would be 0, which is the offset of the first one.</summary>
    private static (BlockHandle Handle, Block Block)? TryRead(Table table, long offset)
    {
        Span<byte> lengths = stackalloc byte[2 * sizeof(int)];
        try
        {
            for (var (end, count) = (offset, 0); table.ReadRaw(lengths, end) == lengths.Length; count++)
            {
                var keyBytes = BinaryPrimitives.ReadUInt32LittleEndian(lengths);
                if (keyBytes == 0)
                {
                    var handle = new BlockHandle(offset, int.CreateSaturating(end - offset + (count * sizeof(int)) + Block.TrailerBytes));
                    return (handle, table.Read(handle));
                }

                var valueBytes = BinaryPrimitives.ReadInt32LittleEndian(lengths[sizeof(int)..]) & ~Block.ReferenceMark;
                end += Block.EntryHeaderBytes + (long)keyBytes + valueBytes;
            }
        }
        catch (DamagedFileException)
        {
            // Nothing tells where the next block begins.
        }

        return null;
    }
}
