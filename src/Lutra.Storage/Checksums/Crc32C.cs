using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Lutra.Storage.Checksums;

/// <summary>CRC-32C (Castagnoli; RFC 3720, appendix B.4). All files and peer frames use it.</summary>
internal static class Crc32C
{
    // x64 processors begin a checksum instruction in each cycle and end it three cycles later. Three parts at a time keep them busy.
    private const int PartWords = 32;

    private static readonly uint[] afterPart = AfterZeros(PartWords);

    public static uint Compute(ReadOnlySpan<byte> bytes) => Extend(0, bytes);

    /// <summary>The checksum of the bytes that <paramref name="checksum"/> covers, followed by <paramref name="bytes"/>.</summary>
    public static uint Extend(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        var rest = bytes[(words.Length * sizeof(ulong))..];
        if (Sse42.X64.IsSupported)
        {
            for (; words.Length >= 3 * PartWords; words = words[(3 * PartWords)..])
                state = OfThreeParts(state, words[..(3 * PartWords)]);
        }
        foreach (var word in words)
            state = BitOperations.Crc32C(state, BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word));
        foreach (var value in rest)
            state = BitOperations.Crc32C(state, value);
        return ~state;
    }

    private static uint OfThreeParts(uint state, ReadOnlySpan<ulong> words)
    {
        ulong first = state;
        ulong second = 0;
        ulong third = 0;
        for (var i = 0; i < PartWords; i++)
        {
            first = Sse42.X64.Crc32(first, words[i]);
            second = Sse42.X64.Crc32(second, words[PartWords + i]);
            third = Sse42.X64.Crc32(third, words[(2 * PartWords) + i]);
        }
        return SkipPart(SkipPart((uint)first) ^ (uint)second) ^ (uint)third;
    }

    /// <summary>The state after a part of zeros. Each bit of it depends on the bits before by XOR alone, so the four bytes add up.</summary>
    private static uint SkipPart(uint state) =>
        afterPart[state & 0xFF] ^ afterPart[256 + ((state >> 8) & 0xFF)] ^ afterPart[512 + ((state >> 16) & 0xFF)] ^ afterPart[768 + (state >> 24)];

    /// <summary>For each value of each of the four bytes of a state: the state after this many words of zeros.</summary>
    private static uint[] AfterZeros(int words)
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            var state = (uint)(i & 0xFF) << (8 * (i >> 8));
            for (var word = 0; word < words; word++)
                state = BitOperations.Crc32C(state, 0UL);
            table[i] = state;
        }
        return table;
    }
}
