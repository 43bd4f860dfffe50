using System.Buffers.Binary;
using K4os.Compression.LZ4;

namespace Lutra.Keyspace;

/// <summary>
/// A client's value as the log and the tables hold it: unchanged, or compressed, as its u16 length and an LZ4 block. See
/// <c>docs/decisions/compression.md</c>.
/// </summary>
internal readonly struct EncodedValue
{
    /// <summary>Shorter values have too few repetitions to pay for the attempt.</summary>
    public const int CompressedLengthMin = 384;

    /// <summary>A reader decompresses onto its stack, so longer values are not compressed.</summary>
    public const int CompressedLengthMax = ushort.MaxValue;

    private const int LengthBytes = sizeof(ushort);

    private EncodedValue(ReadOnlyMemory<byte> bytes, int length, bool isCompressed)
    {
        Bytes = bytes;
        Length = length;
        IsCompressed = isCompressed;
    }

    /// <summary>The stored form.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The length of the client's value.</summary>
    public int Length { get; }

    public bool IsCompressed { get; }

    public static EncodedValue Plain(ReadOnlyMemory<byte> value) => new(value, value.Length, isCompressed: false);

    /// <summary>Reads only the length: the block is verified when it is decompressed.</summary>
    public static EncodedValue Compressed(ReadOnlyMemory<byte> bytes) =>
        bytes.Length > LengthBytes && BinaryPrimitives.ReadUInt16LittleEndian(bytes.Span) is var length && length > bytes.Length
            ? new(bytes, length, isCompressed: true)
            : throw new FormatException($"a compressed value of {bytes.Length} bytes has an invalid length");

    /// <summary>The size of the buffer for <see cref="TryCompress"/>; 0 if the value is not worth the attempt.</summary>
    public static int CompressedBytesMax(ReadOnlySpan<byte> value) =>
        value.Length is >= CompressedLengthMin and <= CompressedLengthMax && !LooksRandom(value) ? value.Length - (value.Length / 8) : 0;

    /// <summary>False if the compressed form does not fit, so that it would save less than an eighth.</summary>
    public static bool TryCompress(ReadOnlySpan<byte> value, Span<byte> buffer, out int compressedBytes)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(buffer, checked((ushort)value.Length));
        compressedBytes = LengthBytes + LZ4Codec.Encode(value, buffer[LengthBytes..]);
        return compressedBytes > LengthBytes;
    }

    /// <summary>The client's value. It is copied only if it was compressed.</summary>
    public ReadOnlyMemory<byte> Decode() => IsCompressed ? ToArray() : Bytes;

    public byte[] ToArray()
    {
        if (!IsCompressed)
            return Bytes.ToArray();
        var value = new byte[Length];
        Decompress(value);
        return value;
    }

    /// <param name="target">Exactly <see cref="Length"/> bytes.</param>
    public void Decompress(Span<byte> target)
    {
        if (LZ4Codec.Decode(Bytes.Span[LengthBytes..], target) != Length)
            throw new FormatException($"a compressed value of {Bytes.Length} bytes is corrupt");
    }

    /// <summary>
    /// Recognises encrypted and compressed values in a fraction of the time that LZ4 needs to give up. Among 256 random bytes about 162
    /// differ, among those of text or protobuf fewer than 100.
    /// </summary>
    private static bool LooksRandom(ReadOnlySpan<byte> value)
    {
        const int Samples = 256, DistinctMax = 140;
        Span<byte> isSeen = stackalloc byte[byte.MaxValue + 1];
        for (var sample = 0; sample < Samples; sample++)
            isSeen[value[sample * value.Length / Samples]] = 1;
        return isSeen.Count((byte)1) > DistinctMax;
    }
}
