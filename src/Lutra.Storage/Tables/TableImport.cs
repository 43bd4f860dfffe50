using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables;

/// <summary>
/// Creates the tables of a folder from sorted entries: one run and its manifest. They exist only once <see cref="Finish"/> has returned.
/// For tools: it blocks on the disk.
/// </summary>
internal sealed class TableImport : IDisposable
{
    private const ulong BlobGroup = 1;

    private readonly IFiles files;
    private readonly ImportedRun entries;
    private readonly ImportedRun blobs;
    private readonly BlobSeparation? separation;
    private ulong nextNumber = 1;

    private TableImport(IFiles files, long keyCountMax, TableOptions options, IMergeRule? rule)
    {
        this.files = files;
        entries = new ImportedRun(
            files, options, () => nextNumber++, keys => new TableWriter(options.BlockBytes, Math.Min(keys, keyCountMax)));
        blobs = new ImportedRun(files, options, () => nextNumber++, _ => TableWriter.ForBlobs(options.BlockBytes));
        separation = rule is null ? null : new BlobSeparation(BlobGroup, options.InlineValueBytesMax, rule);
    }

    /// <param name="keyCountMax">At least the number of distinct keys.</param>
    /// <exception cref="DiskException">The folder has tables already, or the disk failed.</exception>
    public static TableImport Begin(IFiles files, long keyCountMax) => Begin(files, keyCountMax, new TableOptions(), rule: null);

    /// <param name="rule">Says which values may become blobs; null: none.</param>
    internal static TableImport Begin(IFiles files, long keyCountMax, TableOptions options, IMergeRule? rule)
    {
        ArgumentNullException.ThrowIfNull(files);
        files.CreateDirectory(ManifestFile.Folder);
        files.SyncDirectory("");
        if (files.Exists(ManifestFile.Path))
            throw new DiskException($"{files.Location}/{ManifestFile.Path}", "create", "the directory already contains tables");
        return new TableImport(files, keyCountMax, options, rule);
    }

    /// <summary>Adds the next entry: a greater key, or a lower version of the same key.</summary>
    public void Add(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(key.Length, TableStore.KeyBytesMax);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, TableStore.ValueBytesMax);
        if (separation is not null && separation.IsBlob(key, value))
            AddBlob(key, version, value);
        else
            entries.Append(key, version, value);
    }

    /// <summary>
    /// Makes the entries (at least one) the state of the folder, which contains the log up to <paramref name="applied"/>.
    /// </summary>
    public void Finish(LogPosition applied)
    {
        List<ManifestTable> tables = [.. entries.Finish(), .. blobs.Finish()];
        files.SyncDirectory(ManifestFile.Folder);
        ManifestFile.Create(files, new Manifest(applied, nextNumber, [.. tables]));
    }

    public void Dispose()
    {
        entries.Dispose();
        blobs.Dispose();
    }

    private void AddBlob(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        Span<byte> reference = stackalloc byte[BlobReference.SizeBytes];
        BlobReference.Write(reference, BlobGroup, value);
        entries.Append(key, version, reference, isReference: true);
        Span<byte> blobKey = stackalloc byte[BlobReference.GroupBytes + key.Length];
        BlobReference.WriteBlobKey(blobKey, BlobGroup, key);
        blobs.Append(blobKey, version, value);
    }
}
