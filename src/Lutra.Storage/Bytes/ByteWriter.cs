using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Lutra.Storage.Bytes;

/// <summary>
/// Writes fields one after another into a buffer that grows: little-endian numbers, and varints (7 bits a byte, lowest first).
/// </summary>
/// <param name="isPooled">The buffer comes from the shared pool, unless it is large; <see cref="Release"/> returns it.</param>
internal sealed class ByteWriter(int capacityBytes = 256, bool isPooled = false) : IBufferWriter<byte>
{
    // The shared pool keeps dozens of arrays of each size for each processor, which the memory limit has no share for.
    private const int PooledBytesMax = 256 * 1024;

    private byte[] buffer = Allocate(capacityBytes, isPooled);

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => buffer.AsSpan(0, Length);

    public ReadOnlyMemory<byte> WrittenMemory => buffer.AsMemory(0, Length);

    /// <summary>For fields that are known only once the rest is written, such as a length or a checksum.</summary>
    public Span<byte> WrittenMutable => buffer.AsSpan(0, Length);

    private bool IsRented => isPooled && buffer.Length is > 0 and <= PooledBytesMax;

    public void Clear() => Length = 0;

    /// <summary>Drops everything after the first <paramref name="length"/> bytes.</summary>
    public void Truncate(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)length, (uint)Length);
        Length = length;
    }

    /// <summary>The written bytes, without a copy where the capacity was exact. The writer must not be used afterwards.</summary>
    public byte[] Detach() => !IsRented && Length == buffer.Length ? buffer : Written.ToArray();

    /// <summary>Returns a pooled buffer. The writer must not be used afterwards.</summary>
    public void Release()
    {
        ReturnBuffer();
        buffer = [];
        Length = 0;
    }

    public void Byte(byte value)
    {
        Reserve(1);
        buffer[Length++] = value;
    }

    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    public void UInt16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Reserved(sizeof(ushort)), value);

    public void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Reserved(sizeof(uint)), value);

    public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Reserved(sizeof(ulong)), value);

    public void UInt128(UInt128 value) => BinaryPrimitives.WriteUInt128LittleEndian(Reserved(16), value);

    public void UInt64BigEndian(ulong value) => BinaryPrimitives.WriteUInt64BigEndian(Reserved(sizeof(ulong)), value);

    public void Varint(ulong value)
    {
        Reserve(ByteReader.VarintBytesMax);
        while (value >= 0x80)
        {
            buffer[Length++] = (byte)(value | 0x80);
            value >>= 7;
        }

        buffer[Length++] = (byte)value;
    }

    /// <summary>The varint of the two's complement: short for numbers that are rarely negative.</summary>
    public void Varint(long value) => Varint((ulong)value);

    /// <summary>Space for <paramref name="count"/> bytes, which the caller fills before the next call.</summary>
    public Span<byte> Reserved(int count)
    {
        Reserve(count);
        Length += count;
        return buffer.AsSpan(Length - count, count);
    }

    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Reserved(bytes.Length));

    /// <summary>The length as a varint, then the bytes.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        Varint((ulong)bytes.Length);
        Raw(bytes);
    }

    /// <summary>The length as a varint, then UTF-8; lone surrogates become U+FFFD.</summary>
    public void Text(string text)
    {
        var lengthBytes = Encoding.UTF8.GetByteCount(text);
        Varint((ulong)lengthBytes);
        Encoding.UTF8.GetBytes(text, Reserved(lengthBytes));
    }

    void IBufferWriter<byte>.Advance(int count) => Length += count;

    Memory<byte> IBufferWriter<byte>.GetMemory(int sizeHint)
    {
        Reserve(Math.Max(sizeHint, 1));
        return buffer.AsMemory(Length);
    }

    Span<byte> IBufferWriter<byte>.GetSpan(int sizeHint)
    {
        Reserve(Math.Max(sizeHint, 1));
        return buffer.AsSpan(Length);
    }

    /// <summary>Makes room for <paramref name="count"/> more bytes, so that writing them does not copy the buffer.</summary>
    internal void Reserve(int count)
    {
        if (buffer.Length - Length >= count)
            return;
        var larger = Allocate(Math.Max(checked(Length + count), buffer.Length * 2), isPooled);
        Written.CopyTo(larger);
        ReturnBuffer();
        buffer = larger;
    }

    private static byte[] Allocate(int sizeBytes, bool isPooled) =>
        isPooled && sizeBytes <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(sizeBytes) : GC.AllocateUninitializedArray<byte>(sizeBytes);

    private void ReturnBuffer()
    {
        if (IsRented)
            ArrayPool<byte>.Shared.Return(buffer);
    }
}
