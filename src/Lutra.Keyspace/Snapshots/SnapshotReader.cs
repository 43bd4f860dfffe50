using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Lutra.Keyspace.Layout;
using Lutra.Raft;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// Reads a snapshot once from beginning to end in bounded memory. Any byte may be hostile: a <see cref="DamagedFileException"/> names the
/// offset. The file is known to be complete only when <see cref="Next"/> has returned false.
/// </summary>
internal sealed class SnapshotReader : ISnapshotEntries, IDisposable
{
    private readonly IFile file;
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SnapshotEntryRules rules;
    private byte[] block = new byte[128 * 1024];
    private int blockEnd;
    private int place;
    private (int At, int Length) key, value;
    private ulong entryCount;

    /// <param name="file">The caller disposes it.</param>
    /// <exception cref="DamagedFileException">The file does not begin like a snapshot.</exception>
    /// <exception cref="DiskException">This build does not know the format version.</exception>
    public SnapshotReader(IFile file)
    {
        ArgumentNullException.ThrowIfNull(file);
        this.file = file;
        LengthBytes = file.Length;
        var header = new byte[SnapshotHeader.SizeBytes];
        var read = file.Read(header, 0);
        Header = SnapshotHeader.Read(header.AsSpan(0, read), file.Path);
        rules = new SnapshotEntryRules(Header);
        hash.AppendData(header);
        PositionBytes = header.Length;
    }

    public SnapshotHeader Header { get; }

    /// <summary>The highest timestamp of any entry that the state contains. Valid after the first entry.</summary>
    internal long LogTimeMillis => rules.LogTimeMillis;

    public long LengthBytes { get; }

    public long PositionBytes { get; private set; }

    /// <summary>Clients' keys so far.</summary>
    public long KeyCount { get; private set; }

    /// <summary>Leases so far.</summary>
    public long LeaseCount { get; private set; }

    /// <summary>The configuration of the original cluster; empty until it was read.</summary>
    public Configuration Configuration { get; private set; } = Configuration.Empty;

    /// <summary>The SHA-256 of the file without its last 32 bytes; empty until the end was read.</summary>
    public ImmutableArray<byte> Sha256 { get; private set; } = [];

    public ReadOnlySpan<byte> Key => block.AsSpan(key.At, key.Length);

    public ulong Version { get; private set; }

    public ReadOnlyMemory<byte> Value => block.AsMemory(value.At, value.Length);

    public bool Next()
    {
        while (NextEntry())
        {
            if (Key[0] != TableKeys.RetiredSessions)
                return true;
        }

        return false;
    }

    private bool NextEntry()
    {
        if (place == blockEnd && (!Sha256.IsEmpty || !ReadBlock()))
            return false;
        try
        {
            ReadEntry();
            rules.Check(Key, Version, Value);
        }
        catch (FormatException damage)
        {
            throw Damaged(PositionBytes - blockEnd + key.At, damage.Message);
        }
        entryCount++;
        KeyCount += Key[0] == TableKeys.User ? 1 : 0;
        LeaseCount += Key[0] == TableKeys.Leases ? 1 : 0;
        if (Key.SequenceEqual(TableKeys.Configuration))
            Configuration = Configuration.Decode(Value.Span);
        return true;
    }

    public void Dispose() => hash.Dispose();

    private void ReadEntry()
    {
        key.At = place;
        var rest = new ByteReader(block.AsMemory(place, blockEnd - place));
        key = Locate(rest.Bytes().Length, rest.Remaining);
        Version = rest.Varint();
        value = Locate(rest.Bytes().Length, rest.Remaining);
        place = blockEnd - rest.Remaining;
    }

    private (int At, int Length) Locate(int length, int remaining) => (blockEnd - remaining - length, length);

    private bool ReadBlock()
    {
        Span<byte> header = stackalloc byte[SnapshotWriter.BlockHeaderBytes];
        ReadExactly(header, PositionBytes);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 0 or > SnapshotWriter.BlockBytesMax)
            throw Damaged(PositionBytes, $"invalid block length {(uint)length}");
        var isEnd = length == 0;
        var bodyBytes = isEnd ? SnapshotWriter.EndBytes - SnapshotWriter.BlockHeaderBytes - SHA256.HashSizeInBytes : length;
        // Checked before the allocation.
        if (LengthBytes - PositionBytes - header.Length < bodyBytes)
            throw Damaged(LengthBytes, "the file is truncated in the middle of a block; copy it again from its source");
        if (block.Length < bodyBytes)
            block = new byte[bodyBytes];
        var body = block.AsSpan(0, bodyBytes);
        ReadExactly(body, PositionBytes + header.Length);
        if (BinaryPrimitives.ReadUInt32LittleEndian(header[sizeof(int)..]) != SnapshotWriter.ChecksumOf(header[..sizeof(int)], body, PositionBytes))
            throw Damaged(PositionBytes, "block checksum mismatch");
        hash.AppendData(header);
        hash.AppendData(body);
        PositionBytes += header.Length + bodyBytes;
        if (isEnd)
        {
            ReadEnd(body);
            return false;
        }
        (place, blockEnd) = (0, bodyBytes);
        return true;
    }

    private void ReadEnd(ReadOnlySpan<byte> counts)
    {
        if (BinaryPrimitives.ReadUInt64LittleEndian(counts) != entryCount || BinaryPrimitives.ReadUInt64LittleEndian(counts[sizeof(ulong)..]) != (ulong)KeyCount)
            throw Damaged(PositionBytes, "the counts in the trailer do not match the entries");
        try
        {
            rules.CheckCounts(KeyCount, LeaseCount);
        }
        catch (FormatException damage)
        {
            throw Damaged(PositionBytes, damage.Message);
        }
        if (entryCount == 0)
            throw Damaged(PositionBytes, "the snapshot is empty");
        var said = new byte[SHA256.HashSizeInBytes];
        ReadExactly(said, PositionBytes);
        if (!hash.GetHashAndReset().AsSpan().SequenceEqual(said))
            throw Damaged(PositionBytes, "SHA-256 mismatch; copy the file again from its source");
        PositionBytes += said.Length;
        if (PositionBytes != LengthBytes)
            throw Damaged(PositionBytes, "unexpected data after the end of the snapshot");
        Sha256 = [.. said];
    }

    private void ReadExactly(Span<byte> target, long offset)
    {
        if (file.Read(target, offset) < target.Length)
            throw Damaged(LengthBytes, "the file is truncated; copy it again from its source");
    }

    private DamagedFileException Damaged(long offset, string reason) => new(file.Path, offset, reason);
}
