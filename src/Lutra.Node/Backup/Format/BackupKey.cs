using System.Security.Cryptography;
using System.Text;

namespace Lutra.Node.Backup.Format;

/// <summary>The AES-256 key that is derived from a key file.</summary>
internal sealed class BackupKey
{
    public const int FileBytesMin = 32;
    public const int FileBytesMax = 4096;
    public const int IdDigits = 8;

    /// <param name="file">A byte order mark and surrounding white space are ignored, because editors add them.</param>
    public BackupKey(ReadOnlySpan<byte> file)
    {
        var material = (file.StartsWith(Encoding.UTF8.Preamble) ? file[Encoding.UTF8.Preamble.Length..] : file).Trim(" \t\r\n"u8).ToArray();
        Secret = HKDF.DeriveKey(HashAlgorithmName.SHA256, material, 32, info: "lutra backup key"u8.ToArray());
        Id = Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, material, IdDigits / 2, info: "lutra backup key id"u8.ToArray()));
    }

    public byte[] Secret { get; }

    /// <summary>Tells keys apart without revealing them.</summary>
    public string Id { get; }

    /// <summary>Null without a path.</summary>
    /// <exception cref="IOException">The file cannot be read, or is no key.</exception>
    public static BackupKey? Load(string? path)
    {
        if (path is null)
            return null;
        var content = new byte[FileBytesMax + 1];
        int length;
        try
        {
            using var file = File.OpenRead(path);
            length = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"The backup key file {path} cannot be read: {fault.Message}", fault);
        }

        if (content is [0xFF, 0xFE, _, 0, _, 0, ..] or [0xFE, 0xFF, 0, _, 0, _, ..])
            throw new IOException($"The backup key file {path} is UTF-16 text. Save it as ASCII or UTF-8.");
        return length is >= FileBytesMin and <= FileBytesMax
            ? new BackupKey(content.AsSpan(0, length))
            : throw new IOException($"The backup key file {path} must have from {FileBytesMin} to {FileBytesMax} random bytes. Create one with: openssl rand -base64 32");
    }
}
