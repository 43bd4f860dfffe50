using System.Buffers.Binary;

namespace Lutra.Storage.Tables.Blobs;

/// <summary>
/// Stands for a value that is in a blob table: u64 group, u32 length of the value, its first bytes; little-endian. It names no file
/// and no offset, so it stays valid when blob tables are merged or sent to another member.
/// </summary>
/// <param name="Group">Shared by the blobs of one flush. It precedes their keys, so blob tables never overlap.</param>
internal readonly record struct BlobReference(ulong Group, int LengthBytes)
{
    /// <summary>The length of the value's head, which is read without the blob.</summary>
    public const int HeadBytes = 36;

    public const int SizeBytes = HeadAt + HeadBytes;

    /// <summary>As format 4 had it, with only four bytes of the head. Merges copy it as it is.</summary>
    public const int ShortSizeBytes = HeadAt + 4;

    public const int GroupBytes = sizeof(ulong);

    /// <summary>The value of a longer key is not made a blob, because a blob table repeats the key twice.</summary>
    public const int KeyBytesMax = 1024;

    private const int HeadAt = GroupBytes + sizeof(int);

    public static BlobReference Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt64LittleEndian(source), BinaryPrimitives.ReadInt32LittleEndian(source[GroupBytes..]));

    public static void Write(Span<byte> target, ulong group, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, group);
        BinaryPrimitives.WriteInt32LittleEndian(target[GroupBytes..], value.Length);
        value[..HeadBytes].CopyTo(target[HeadAt..]);
    }

    /// <summary>What a merge rule sees of a stored value: all of it, or the first bytes of a blob.</summary>
    public static ReadOnlySpan<byte> VisiblePart(ReadOnlySpan<byte> stored, bool isReference) =>
        isReference ? stored[HeadAt..] : stored;

    /// <summary>Writes the key of a blob in its table: the group, big-endian, then the key of its entry.</summary>
    public static void WriteBlobKey(Span<byte> target, ulong group, ReadOnlySpan<byte> key)
    {
        BinaryPrimitives.WriteUInt64BigEndian(target, group);
        key.CopyTo(target[GroupBytes..]);
    }

    public static byte[] BlobKeyOf(ulong group, ReadOnlySpan<byte> key)
    {
        var blobKey = new byte[GroupBytes + key.Length];
        WriteBlobKey(blobKey, group, key);
        return blobKey;
    }

    public static ulong GroupOf(ReadOnlySpan<byte> blobKey) => BinaryPrimitives.ReadUInt64BigEndian(blobKey);

    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> blobKey) => blobKey[GroupBytes..];
}
