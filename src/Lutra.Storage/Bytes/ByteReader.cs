using System.Buffers.Binary;
using System.Text;

namespace Lutra.Storage.Bytes;

/// <summary>
/// Reads fields that <see cref="ByteWriter"/> wrote. The bytes may be hostile: whatever does not fit is a <see cref="FormatException"/>,
/// thrown before anything is allocated for it. Byte strings are slices of the source, not copies.
/// </summary>
internal ref struct ByteReader(ReadOnlyMemory<byte> source)
{
    public const int VarintBytesMax = 10;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly ReadOnlyMemory<byte> source = source;
    private readonly ReadOnlySpan<byte> span = source.Span;
    private int position;

    public readonly int Remaining => span.Length - position;

    public byte Byte()
    {
        if (position >= span.Length)
            throw TooShort(1);
        return span[position++];
    }

    /// <summary>One byte, 0 or 1.</summary>
    public bool Flag() => Byte() switch
    {
        0 => false,
        1 => true,
        var other => throw new FormatException($"Invalid boolean {other}; expected 0 or 1."),
    };

    public ushort UInt16() => BinaryPrimitives.ReadUInt16LittleEndian(Take(sizeof(ushort)));

    public uint UInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint)));

    public ulong UInt64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)));

    public UInt128 UInt128() => BinaryPrimitives.ReadUInt128LittleEndian(Take(16));

    /// <summary>Only the shortest encoding is accepted, so that equal values have equal bytes.</summary>
    public ulong Varint() => (uint)position < (uint)span.Length && span[position] < 0x80 ? span[position++] : LongVarint();

    private ulong LongVarint()
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Byte();
            value |= (ulong)(next & 0x7f) << shift;
            if (next >= 0x80)
                continue;
            if ((next == 0 && shift > 0) || (shift == 63 && next > 1))
                break;
            return value;
        }

        throw new FormatException("A varint is too long or does not fit in 64 bits.");
    }

    /// <summary>A varint of at most <paramref name="max"/>.</summary>
    public int VarintInt32(int max = int.MaxValue)
    {
        var value = Varint();
        return value <= (ulong)max ? (int)value : throw new FormatException($"The value {value} exceeds the maximum of {max}.");
    }

    public uint VarintUInt32()
    {
        var value = Varint();
        return value <= uint.MaxValue ? (uint)value : throw new FormatException($"{value} does not fit in 32 bits.");
    }

    /// <summary>The two's complement, as <see cref="ByteWriter.Varint(long)"/> writes it.</summary>
    public long VarintSigned() => (long)Varint();

    /// <summary>
    /// A number of items that take at least <paramref name="itemBytesMin"/> bytes each: never more than the remaining bytes can hold.
    /// </summary>
    public int Count(int itemBytesMin, int max = int.MaxValue)
    {
        var count = Varint();
        if (count > (ulong)(Remaining / itemBytesMin))
            throw new FormatException($"{Remaining} bytes cannot hold {count} items.");
        return count <= (ulong)max ? (int)count : throw new FormatException($"A list has {count} items; at most {max} are allowed.");
    }

    /// <summary>A length as a varint, then that many bytes.</summary>
    public ReadOnlyMemory<byte> Bytes() => Raw(Count(1));

    /// <summary>UTF-8 with its length as a varint.</summary>
    public string Text(int lengthBytesMax)
    {
        var bytes = Raw(Count(1, lengthBytesMax));
        try
        {
            return StrictUtf8.GetString(bytes.Span);
        }
        catch (DecoderFallbackException fault)
        {
            throw new FormatException("A string is not valid UTF-8.", fault);
        }
    }

    public ReadOnlyMemory<byte> Raw(int count)
    {
        Take(count);
        return source.Slice(position - count, count);
    }

    public ReadOnlyMemory<byte> Rest() => Raw(Remaining);

    public readonly void ExpectEnd()
    {
        if (Remaining > 0)
            throw new FormatException($"{Remaining} bytes follow the last field.");
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > Remaining)
            throw TooShort(count);
        position += count;
        return span.Slice(position - count, count);
    }

    private readonly FormatException TooShort(int count) => new($"Unexpected end of data: {count} more bytes expected, {Remaining} left.");
}
