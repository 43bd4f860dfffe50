using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Lutra.Node.Backup.Format;

/// <summary>
/// What surrounds the content of every object: 8 bytes "LutraBak", u32 version, u32 length of the content, the content in Brotli, and a
/// SHA-256 or an AES-GCM nonce and tag. Both also cover the header and the object's name, so no object passes for another. One thread only.
/// </summary>
internal sealed class ObjectEnvelope(BackupKey? key, Random random)
{
    /// <summary>Leaves room for content that does not compress.</summary>
    public const int ContentBytesMax = BackupObject.SizeBytesMax - (1 << 20);

    /// <summary>A smaller object is truncated, with or without a key.</summary>
    public const int SizeBytesMin = HeaderBytes + NonceBytes + TagBytes;

    private const uint Version = 1;
    private const int HeaderBytes = 16;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    // Higher levels cost several times the CPU, which the leader needs for its clients.
    private const int Quality = 1;
    private const int WindowBits = 18;

    private byte[] buffer = [];

    private static ReadOnlySpan<byte> Magic => "LutraBak"u8;

    private int TrailerBytes => key is null ? SHA256.HashSizeInBytes : NonceBytes + TagBytes;

    /// <returns>Valid until the next call.</returns>
    public ReadOnlyMemory<byte> Seal(string name, ReadOnlySpan<byte> content)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(content.Length, ContentBytesMax);
        var capacity = HeaderBytes + BrotliEncoder.GetMaxCompressedLength(content.Length) + TrailerBytes;
        if (buffer.Length < capacity)
            buffer = GC.AllocateUninitializedArray<byte>(capacity + (capacity / 8));
        Magic.CopyTo(buffer);
        BinaryPrimitives.WriteUInt32LittleEndian(buffer.AsSpan(8), Version);
        BinaryPrimitives.WriteInt32LittleEndian(buffer.AsSpan(12), content.Length);
        if (!BrotliEncoder.TryCompress(content, buffer.AsSpan(HeaderBytes..^TrailerBytes), out var length, Quality, WindowBits))
            throw new InvalidOperationException("The compressed content must fit into its bound.");
        var body = buffer.AsSpan(HeaderBytes, length);
        var trailer = buffer.AsSpan(HeaderBytes + length, TrailerBytes);
        if (key is null)
        {
            Hash(Associated(buffer, name), body, trailer);
        }
        else
        {
            random.NextBytes(trailer[..NonceBytes]);
            using var cipher = new AesGcm(key.Secret, TagBytes);
            cipher.Encrypt(trailer[..NonceBytes], body, body, trailer[NonceBytes..], Associated(buffer, name));
        }

        return buffer.AsMemory(0, HeaderBytes + length + TrailerBytes);
    }

    /// <param name="stored">Is decrypted in place.</param>
    /// <exception cref="FormatException">The object is not what was written under this name.</exception>
    public byte[] Open(string name, byte[] stored)
    {
        if (stored.Length < HeaderBytes + TrailerBytes || !stored.AsSpan().StartsWith(Magic))
            throw new FormatException("it is truncated, or is not a backup object");
        if (BinaryPrimitives.ReadUInt32LittleEndian(stored.AsSpan(8)) is var version and not Version)
            throw new FormatException($"it has format version {version}, but this version of Lutra reads {Version}");
        var body = stored.AsSpan(HeaderBytes..^TrailerBytes);
        if (!IsAuthentic(Associated(stored, name), body, stored.AsSpan(^TrailerBytes..)))
            throw new FormatException($"{(key is null ? "checksum mismatch" : "authentication failed")}; it was truncated, altered or renamed");
        var length = BinaryPrimitives.ReadUInt32LittleEndian(stored.AsSpan(12));
        if (length > ContentBytesMax)
            throw new FormatException($"invalid length {length}");
        var content = new byte[length];
        return BrotliDecoder.TryDecompress(body, content, out var written) && written == length ? content : throw new FormatException("invalid compressed data");
    }

    private bool IsAuthentic(byte[] associated, Span<byte> body, ReadOnlySpan<byte> trailer)
    {
        if (key is null)
        {
            Span<byte> expected = stackalloc byte[SHA256.HashSizeInBytes];
            Hash(associated, body, expected);
            return expected.SequenceEqual(trailer);
        }

        try
        {
            using var cipher = new AesGcm(key.Secret, TagBytes);
            cipher.Decrypt(trailer[..NonceBytes], body, trailer[NonceBytes..], body, associated);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    private static byte[] Associated(byte[] stored, string name) => [.. stored.AsSpan(0, HeaderBytes), .. Encoding.ASCII.GetBytes(name), 0];

    private static void Hash(byte[] associated, ReadOnlySpan<byte> body, Span<byte> target)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(associated);
        hash.AppendData(body);
        hash.GetHashAndReset(target);
    }
}
