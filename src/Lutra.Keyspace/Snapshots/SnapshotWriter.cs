using System.Buffers.Binary;
using System.Security.Cryptography;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Checksums;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// Encodes a state as a snapshot, chunk by chunk: the header; blocks of entries (u32 length of the body, u32 CRC32C of the block's offset
/// as u64, the length and the body; entries as bytes key, varint version, bytes value); the end (u32 0, u32 checksum as for a block, u64
/// entries, u64 clients' keys, 32 bytes SHA-256 of everything before).
/// </summary>
internal sealed class SnapshotWriter(ISnapshotEntries entries) : IDisposable
{
    /// <summary>The largest block, which holds the longest entry: a reader never allocates more because a file says so.</summary>
    internal const int BlockBytesMax = 16 * 1024 * 1024;

    internal const int BlockHeaderBytes = 8;
    internal const int EndBytes = BlockHeaderBytes + sizeof(ulong) + sizeof(ulong) + SHA256.HashSizeInBytes;

    private const int BlockBytes = 64 * 1024;

    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ByteWriter chunk = new(2 * BlockBytes);
    private long offset;
    private ulong entryCount;
    private ulong keyCount;
    private bool hasEnded;

    /// <summary>The chunk that <see cref="Next"/> produced; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Chunk => chunk.WrittenMemory;

    /// <summary>Produces the next chunk of about 64 KiB; false after the last one.</summary>
    public bool Next()
    {
        if (hasEnded)
            return false;
        chunk.Clear();
        if (offset == 0)
            WriteHeader();
        else
            WriteBlock();
        offset += chunk.Written.Length;
        return true;
    }

    public void Dispose() => hash.Dispose();

    private void WriteHeader()
    {
        entries.Header.Write(chunk.Reserved(SnapshotHeader.SizeBytes));
        hash.AppendData(chunk.Written);
    }

    private void WriteBlock()
    {
        chunk.Reserved(BlockHeaderBytes);
        while (chunk.Written.Length < BlockBytes && entries.Next())
        {
            entryCount++;
            keyCount += entries.Key is [TableKeys.User, ..] ? 1ul : 0;
            chunk.Bytes(entries.Key);
            chunk.Varint(entries.Version);
            chunk.Bytes(entries.Value.Span);
        }
        var block = chunk.WrittenMutable;
        Invariant.Holds(block.Length <= BlockBytesMax, "Every entry must fit in a snapshot block.");
        if (block.Length == BlockHeaderBytes)
        {
            WriteEnd();
            return;
        }
        Seal(block, offset);
        hash.AppendData(block);
    }

    private void WriteEnd()
    {
        hasEnded = true;
        chunk.UInt64(entryCount);
        chunk.UInt64(keyCount);
        Seal(chunk.WrittenMutable, offset, lengthBytes: 0);
        hash.AppendData(chunk.Written);
        hash.GetHashAndReset(chunk.Reserved(SHA256.HashSizeInBytes));
    }

    internal static void Seal(Span<byte> block, long offset, int? lengthBytes = null)
    {
        BinaryPrimitives.WriteInt32LittleEndian(block, lengthBytes ?? (block.Length - BlockHeaderBytes));
        BinaryPrimitives.WriteUInt32LittleEndian(block[sizeof(int)..], ChecksumOf(block[..sizeof(int)], block[BlockHeaderBytes..], offset));
    }

    internal static uint ChecksumOf(ReadOnlySpan<byte> length, ReadOnlySpan<byte> body, long offset)
    {
        Span<byte> place = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(place, offset);
        return Crc32C.Extend(Crc32C.Extend(Crc32C.Compute(place), length), body);
    }
}
