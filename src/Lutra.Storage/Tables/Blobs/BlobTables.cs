using Lutra.Storage.Files;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Blobs;

/// <summary>The blob tables of a <see cref="TableVersion"/>. They have a blob for every reference in its other tables.</summary>
/// <param name="tables">Oldest first, which is the order of their keys.</param>
internal sealed class BlobTables(Table[] tables)
{
    private readonly TableRun run = new(tables);

    public Table[] Tables => tables;

    public long LengthBytes { get; } = tables.Sum(table => table.Record.LengthBytes);

    /// <summary>A group above all that are referred to.</summary>
    public ulong NextGroup => tables is [.., var last] ? BlobReference.GroupOf(last.Record.LargestKey.Span) + 1 : 1;

    public bool AreInOrder =>
        tables.Zip(tables.Skip(1)).All(pair => pair.First.Record.LargestKey.Span.SequenceCompareTo(pair.Second.Record.SmallestKey.Span) < 0);

    /// <inheritdoc cref="TableRun.FirstFrom"/>
    public int FirstFrom(ReadOnlySpan<byte> blobKey) => run.FirstFrom(blobKey);

    /// <summary>Reads the block whose only entry has the value that <paramref name="reference"/> stands for.</summary>
    /// <param name="keeps">Whether to add it to the cache.</param>
    /// <param name="scan">Memory for the block; null: the cache has it.</param>
    public Block Read(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> reference, bool keeps, ScanMemory? scan = null)
    {
        CoveragePoints.BlobRead.Hit();
        var (group, lengthBytes) = BlobReference.Read(reference);
        Span<byte> blobKey = stackalloc byte[BlobReference.GroupBytes + key.Length];
        BlobReference.WriteBlobKey(blobKey, group, key);
        var table = tables.ElementAtOrDefault(run.FirstFrom(blobKey));
        var block = table?.Newest.FindLarge(blobKey, version, keeps, scan) ?? table?.Older?.FindLarge(blobKey, version, keeps, scan);
        return block is not null && block.ValueSpan(0).Length == lengthBytes
            ? block
            : throw new DamagedFileException(ManifestFile.Path, 0, $"no table has the blob of group {group} and version {version}");
    }
}
