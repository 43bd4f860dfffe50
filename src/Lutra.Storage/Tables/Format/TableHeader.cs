using System.Buffers.Binary;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Format;

/// <summary>
/// The first bytes of a table: 8 bytes "LutraTbl", or "LutraBlb" in a blob table, u32 format version, u32 <see cref="BlockChecksum"/>;
/// little-endian.
/// </summary>
internal static class TableHeader
{
    public const int SizeBytes = 16;

    // Readers need not know the version: each one only adds kinds of blocks and entries, which are marked. Blob tables have not changed.
    private const uint OldestVersion = 2, Version = 5, BlobVersion = 4;

    private static ReadOnlySpan<byte> Magic => "LutraTbl"u8;

    private static ReadOnlySpan<byte> BlobMagic => "LutraBlb"u8;

    public static void Write(Span<byte> target, bool hasBlobs = false)
    {
        (hasBlobs ? BlobMagic : Magic).CopyTo(target);
        BinaryPrimitives.WriteUInt32LittleEndian(target[8..], hasBlobs ? BlobVersion : Version);
        BlockChecksum.Seal(target[..SizeBytes], 0);
    }

    /// <summary>Throws unless the bytes begin a table that this build can read.</summary>
    /// <returns>Whether it is a blob table.</returns>
    public static bool Check(ReadOnlySpan<byte> source, string path)
    {
        var hasBlobs = source.StartsWith(BlobMagic);
        if (source.Length < SizeBytes || !(hasBlobs || source.StartsWith(Magic)))
            throw new DamagedFileException(path, 0, "not a table file");
        if (!BlockChecksum.IsSealed(source[..SizeBytes], 0))
            throw new DamagedFileException(path, 0, "header checksum mismatch");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(source[8..]);
        if (version is < OldestVersion or > Version)
            throw new DiskException(
                path, "read", $"the table has format version {version}, this build reads {OldestVersion} to {Version}; upgrade Lutra");
        return hasBlobs;
    }
}
