using System.Buffers.Binary;

namespace Lutra.Storage.Tables.Format;

/// <summary>The location of a block in its table: u64 offset, u32 length (including the checksum); little-endian.</summary>
/// <param name="IsMarkedLarge">The highest bit of the length, since format 3: the block has a single entry, usually a large one.</param>
internal readonly record struct BlockHandle(long Offset, int LengthBytes, bool IsMarkedLarge = false)
{
    public const int SizeBytes = 12;

    /// <summary>For a block of entries: it has only one, whose key and version the index repeats.</summary>
    public bool IsLarge => IsMarkedLarge || LengthBytes > Block.SharedBytesMax;

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteInt64LittleEndian(target, Offset);
        BinaryPrimitives.WriteInt32LittleEndian(target[8..], IsMarkedLarge ? LengthBytes | int.MinValue : LengthBytes);
    }

    public static BlockHandle Read(ReadOnlySpan<byte> source)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(source[8..]);
        return new(BinaryPrimitives.ReadInt64LittleEndian(source), length & int.MaxValue, IsMarkedLarge: length < 0);
    }
}
