using System.Buffers.Binary;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checksums;

namespace Lutra.Storage.Files;

/// <summary>A small file that is replaced as a whole: u8 version, the payload, u32 CRC-32C of both. Blocks.</summary>
internal sealed class ChecksummedFile(IFiles files, string path, byte version, int sizeBytesMax)
{
    private const int OverheadBytes = sizeof(byte) + sizeof(uint);

    /// <summary>The payload; null if the file does not exist.</summary>
    /// <exception cref="FormatException">The file is corrupt or has another version.</exception>
    /// <exception cref="DiskException">The disk failed.</exception>
    public byte[]? Read()
    {
        if (!files.Exists(path))
            return null;
        using var file = files.Open(path, writable: false);
        if (file.Length > sizeBytesMax)
            throw new FormatException($"It has {file.Length} bytes, and the limit is {sizeBytesMax}.");
        var buffer = new byte[file.Length];
        var bytes = buffer.AsSpan(0, file.Read(buffer, 0));
        if (bytes.Length < OverheadBytes)
            throw new FormatException("It is truncated.");
        if (bytes[0] != version)
            throw new FormatException($"It has format version {bytes[0]}, and this build reads version {version} only.");
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[^sizeof(uint)..]) != Crc32C.Compute(bytes[..^sizeof(uint)]))
            throw new FormatException("Checksum mismatch.");
        return bytes[sizeof(byte)..^sizeof(uint)].ToArray();
    }

    /// <summary>Returns once the file is durable.</summary>
    /// <exception cref="DiskException">The disk failed.</exception>
    public void Write(ReadOnlySpan<byte> payload)
    {
        var writer = new ByteWriter(OverheadBytes + payload.Length);
        writer.Byte(version);
        writer.Raw(payload);
        writer.UInt32(Crc32C.Compute(writer.Written));
        FileReplacement.Write(files, path, writer.Written);
    }
}
