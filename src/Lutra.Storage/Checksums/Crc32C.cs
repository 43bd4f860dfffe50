using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;

namespace Lutra.Storage.Checksums;

/// <summary>CRC-32C (Castagnoli; RFC 3720, appendix B.4). All files and peer frames use it.</summary>
internal static class Crc32C
{
    // For fewer bytes, the calls of a resumed hasher cost more than its vectors save.
    private const int HasherBytesMin = 256;

    [ThreadStatic]
    private static Crc32? hasher;

    public static uint Compute(ReadOnlySpan<byte> bytes) => Crc32.HashToUInt32(Crc32ParameterSet.Crc32C, bytes);

    /// <summary>The checksum of the bytes that <paramref name="checksum"/> covers, followed by <paramref name="bytes"/>.</summary>
    public static uint Extend(uint checksum, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= HasherBytesMin)
            return ExtendWithHasher(checksum, bytes);
        var state = ~checksum;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var value in bytes)
            state = BitOperations.Crc32C(state, value);
        return ~state;
    }

    // A hasher cannot start from a checksum. But a CRC is linear, so an XOR of the checksum into the first four bytes has the same effect.
    private static uint ExtendWithHasher(uint checksum, ReadOnlySpan<byte> bytes)
    {
        Span<byte> first = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(first, BinaryPrimitives.ReadUInt32LittleEndian(bytes) ^ checksum);
        var crc = hasher ??= new Crc32(Crc32ParameterSet.Crc32C);
        crc.Reset();
        crc.Append(first);
        crc.Append(bytes[sizeof(uint)..]);
        return crc.GetCurrentHashAsUInt32();
    }
}
