using System.Buffers.Binary;
using Lutra.Raft;
using Lutra.Storage.Checksums;
using Lutra.Storage.Files;

namespace Lutra.Keyspace.Snapshots;

/// <summary>
/// The first bytes of a snapshot: 8 bytes "LutraSnp", u32 format version, u32 CRC32C of all the others, u128 cluster id, u64 index, u64
/// term, u64 revision, u64 creation time in Unix milliseconds, u64 estimated size of the rest; little-endian.
/// </summary>
/// <param name="Position">The last log entry that the snapshot contains.</param>
/// <param name="EstimatedBytes">For progress bars: the size of the tables that were read, which may be larger than the snapshot.</param>
internal sealed record SnapshotHeader(ClusterId Cluster, LogPosition Position, Revision Revision, long CreatedMillis, long EstimatedBytes)
{
    public const int SizeBytes = 72;
    public const uint FormatVersion = 1;

    private const int ChecksumAt = 12;
    private const int FieldsAt = 16;

    private static ReadOnlySpan<byte> Magic => "LutraSnp"u8;

    internal void Write(Span<byte> target)
    {
        Magic.CopyTo(target);
        BinaryPrimitives.WriteUInt32LittleEndian(target[8..], FormatVersion);
        BinaryPrimitives.WriteUInt128LittleEndian(target[16..], Cluster.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[32..], Position.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[40..], Position.Term.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[48..], Revision.Value);
        BinaryPrimitives.WriteInt64LittleEndian(target[56..], CreatedMillis);
        BinaryPrimitives.WriteInt64LittleEndian(target[64..], EstimatedBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(target[ChecksumAt..], ChecksumOf(target[..SizeBytes]));
    }

    /// <exception cref="DamagedFileException">The bytes are no snapshot, or are damaged.</exception>
    /// <exception cref="DiskException">This build does not know the format version.</exception>
    public static SnapshotHeader Read(ReadOnlySpan<byte> source, string path)
    {
        if (source.Length < SizeBytes || !source.StartsWith(Magic))
            throw new DamagedFileException(path, 0, "not a snapshot file; create one with 'lutra snapshot save'");
        source = source[..SizeBytes];
        // Checked before the checksum, which a later format may compute differently.
        if (BinaryPrimitives.ReadUInt32LittleEndian(source[8..]) is var version and not FormatVersion)
        {
            throw new DiskException(
                path, "read", $"the snapshot has format version {version}, this build reads {FormatVersion}: use the version of Lutra that made it, or a later one");
        }
        if (BinaryPrimitives.ReadUInt32LittleEndian(source[ChecksumAt..]) != ChecksumOf(source))
            throw new DamagedFileException(path, ChecksumAt, "header checksum mismatch");
        return new SnapshotHeader(
            new ClusterId(BinaryPrimitives.ReadUInt128LittleEndian(source[16..])),
            new LogPosition(
                new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(source[32..])), new Term(BinaryPrimitives.ReadUInt64LittleEndian(source[40..]))),
            new Revision(BinaryPrimitives.ReadInt64LittleEndian(source[48..])),
            BinaryPrimitives.ReadInt64LittleEndian(source[56..]),
            BinaryPrimitives.ReadInt64LittleEndian(source[64..]));
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> header) => Crc32C.Extend(Crc32C.Compute(header[..ChecksumAt]), header[FieldsAt..]);
}
