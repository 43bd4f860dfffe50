using System.Buffers.Binary;
using Lutra.Storage.Checksums;

namespace Lutra.Storage.Tables.Format;

/// <summary>CRC32C of the file offset (u64) and of the bytes, so that a block read from a wrong place fails.</summary>
internal static class BlockChecksum
{
    public const int SizeBytes = 4;

    public static uint Of(ReadOnlySpan<byte> bytes, long fileOffset)
    {
        Span<byte> place = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(place, fileOffset);
        return Crc32C.Extend(Crc32C.Compute(place), bytes);
    }

    /// <summary>Writes the checksum into the last four bytes.</summary>
    public static void Seal(Span<byte> bytes, long fileOffset) =>
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[^SizeBytes..], Of(bytes[..^SizeBytes], fileOffset));

    public static bool IsSealed(ReadOnlySpan<byte> bytes, long fileOffset) =>
        bytes.Length >= SizeBytes && BinaryPrimitives.ReadUInt32LittleEndian(bytes[^SizeBytes..]) == Of(bytes[..^SizeBytes], fileOffset);
}
