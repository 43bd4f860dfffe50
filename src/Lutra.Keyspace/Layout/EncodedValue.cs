using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using K4os.Compression.LZ4;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// A client's value as the log and the tables hold it: unchanged, or compressed, as its length and an LZ4 block. The length is a u16, or
/// for a long value a u16 zero and a u32. See <c>docs/design/decisions/compression.md</c>.
/// </summary>
internal readonly struct EncodedValue
{
    /// <summary>Shorter values have too few repetitions to pay for the attempt.</summary>
    public const int CompressedLengthMin = 384;

    /// <summary>Longer values are compressed only from <see cref="KeyspaceLimits.LongCompressionFeatureLevel"/> on.</summary>
    public const int ShortLengthMax = ushort.MaxValue;

    // One byte of an LZ4 block extends a match by at most this much.
    private const long ExpansionMax = 255;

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

    private ReadOnlySpan<byte> Block => Bytes.Span[LengthBytesOf(Length)..];

    public static EncodedValue Plain(ReadOnlyMemory<byte> value) => new(value, value.Length, isCompressed: false);

    /// <summary>Reads only the length: the block is verified when it is decompressed.</summary>
    public static EncodedValue Compressed(ReadOnlyMemory<byte> bytes)
    {
        var length = bytes.Span switch
        {
            [0, 0, _, _, _, _, _, ..] and var span when BinaryPrimitives.ReadInt32LittleEndian(span[2..]) is > ShortLengthMax and var wide
                => wide,
            [_, _, _, ..] and var span => BinaryPrimitives.ReadUInt16LittleEndian(span),
            _ => 0,
        };
        return length > bytes.Length && length <= Math.Min(ExpansionMax * bytes.Length, KeyspaceLimits.LargeCommandBytesMax)
            ? new(bytes, length, isCompressed: true)
            : throw new FormatException($"a compressed value of {bytes.Length} bytes has an invalid length");
    }

    /// <summary>The feature level from which a value of this length may be compressed.</summary>
    public static uint FeatureLevelOf(int length) =>
        length > ShortLengthMax ? KeyspaceLimits.LongCompressionFeatureLevel : KeyspaceLimits.CompressionFeatureLevel;

    /// <summary>The size of the buffer for <see cref="TryCompress"/>; 0 if the value is not worth the attempt.</summary>
    public static int CompressedBytesMax(ReadOnlySpan<byte> value) =>
        value.Length >= CompressedLengthMin && !LooksRandom(value) ? value.Length - (value.Length / 8) : 0;

    /// <summary>
    /// Loads the assemblies of the codec. .NET never repeats a load that has failed, so a brief lack of file descriptors at the first
    /// large value would otherwise fail all later ones.
    /// </summary>
    public static void LoadCodec()
    {
        Span<byte> value = stackalloc byte[64];
        Span<byte> block = stackalloc byte[LZ4Codec.MaximumOutputSize(value.Length)];
        value.Clear();
        LZ4Codec.Decode(block[..LZ4Codec.Encode(value, block)], value);
    }

    /// <summary>False if the compressed form does not fit, so that it would save less than an eighth.</summary>
    public static bool TryCompress(ReadOnlySpan<byte> value, Span<byte> buffer, out int compressedBytes)
    {
        var isLong = value.Length > ShortLengthMax;
        BinaryPrimitives.WriteUInt16LittleEndian(buffer, isLong ? default : (ushort)value.Length);
        if (isLong)
            BinaryPrimitives.WriteInt32LittleEndian(buffer[sizeof(ushort)..], value.Length);
        var lengthBytes = LengthBytesOf(value.Length);
        compressedBytes = lengthBytes + LZ4Codec.Encode(value, buffer[lengthBytes..]);
        return compressedBytes > lengthBytes;
    }

    /// <summary>The client's value. It is copied only if it was compressed.</summary>
    public ReadOnlyMemory<byte> Decode() => IsCompressed ? ToArray() : Bytes;

    /// <summary>The client's value, or at least its first <paramref name="count"/> bytes. No more than those are decompressed.</summary>
    public ReadOnlyMemory<byte> DecodeStart(int count)
    {
        if (!IsCompressed || count >= Length)
            return Decode();
        var start = new byte[count];
        return LZ4Codec.PartialDecode(Block, start) == count ? start : throw Corrupt();
    }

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
        if (LZ4Codec.Decode(Block, target) != Length)
            throw Corrupt();
    }

    /// <summary>Throws <see cref="FormatException"/> unless the value can be decompressed.</summary>
    [SkipLocalsInit]
    public void Verify()
    {
        if (!IsCompressed)
            return;
        using var buffer = new ValueBuffer(stackalloc byte[ValueBuffer.StackBytesOf(Length)], Length);
        Decompress(buffer.Span);
    }

    private FormatException Corrupt() => new($"a compressed value of {Bytes.Length} bytes is corrupt");

    private static int LengthBytesOf(int length) => length > ShortLengthMax ? sizeof(ushort) + sizeof(int) : sizeof(ushort);

    /// <summary>
    /// Recognises encrypted and compressed values in a fraction of the time that LZ4 needs to give up. Among 256 random bytes about 162
    /// differ, among those of text or protobuf fewer than 100.
    /// </summary>
    private static bool LooksRandom(ReadOnlySpan<byte> value)
    {
        const int Samples = 256, DistinctMax = 140;
        Span<byte> isSeen = stackalloc byte[byte.MaxValue + 1];
        for (var sample = 0L; sample < Samples; sample++)
            isSeen[value[(int)(sample * value.Length / Samples)]] = 1;
        return isSeen.Count((byte)1) > DistinctMax;
    }
}
