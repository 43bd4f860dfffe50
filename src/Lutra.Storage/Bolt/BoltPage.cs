using System.Buffers.Binary;

namespace Lutra.Storage.Bolt;

/// <summary>Page types, with bbolt's numbers.</summary>
internal enum BoltPageKind : ushort
{
    Branch = 0x01,
    Leaf = 0x02,
    Meta = 0x04,
    FreeList = 0x10,
}

/// <summary>
/// The page header: u64 page number, u16 type, u16 number of elements, u32 number of overflow pages (which have no header); little-endian,
/// like all of a bbolt file.
/// </summary>
internal readonly record struct BoltPage(ulong Number, BoltPageKind Kind, int Count, uint Overflow)
{
    public const int HeaderBytes = 16;

    /// <summary>The size of an element header, in branch pages (u32 offset, u32 key length, u64 child) and in leaf pages.</summary>
    public const int ElementBytes = 16;

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, Number);
        BinaryPrimitives.WriteUInt16LittleEndian(target[8..], (ushort)Kind);
        BinaryPrimitives.WriteUInt16LittleEndian(target[10..], (ushort)Count);
        BinaryPrimitives.WriteUInt32LittleEndian(target[12..], Overflow);
    }

    public static BoltPage Read(ReadOnlySpan<byte> source) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(source),
        (BoltPageKind)BinaryPrimitives.ReadUInt16LittleEndian(source[8..]),
        BinaryPrimitives.ReadUInt16LittleEndian(source[10..]),
        BinaryPrimitives.ReadUInt32LittleEndian(source[12..]));
}
