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

    private static ReadOnlySpan<byte> Magic => "LutraTbl"u8;

    private static ReadOnlySpan<byte> BlobMagic => "LutraBlb"u8;

    public static void Write(Span<byte> target, TableFormat format = TableFormat.Version2, bool hasBlobs = false)
    {
        (hasBlobs ? BlobMagic : Magic).CopyTo(target);
        BinaryPrimitives.WriteUInt32LittleEndian(target[8..], (uint)format);
        BlockChecksum.Seal(target[..SizeBytes], 0);
    }

    /// <summary>Throws unless the bytes begin a table that this build can read.</summary>
    public static (TableFormat Format, bool HasBlobs) Check(ReadOnlySpan<byte> source, string path)
    {
        var hasBlobs = source.StartsWith(BlobMagic);
        if (source.Length < SizeBytes || !(hasBlobs || source.StartsWith(Magic)))
            throw new DamagedFileException(path, 0, "not a table file");
        if (!BlockChecksum.IsSealed(source[..SizeBytes], 0))
            throw new DamagedFileException(path, 0, "header checksum mismatch");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(source[8..]);
        if (!Enum.IsDefined((TableFormat)version))
            throw new DiskException(
                path, "read", $"the table has format version {version}, this build reads 2 to 5; upgrade Lutra");
        return ((TableFormat)version, hasBlobs);
    }
}
