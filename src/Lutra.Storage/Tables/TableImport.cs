using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Storage.Tables;

/// <summary>
/// Creates the tables of a folder from sorted entries: one table and its manifest. They exist only once <see cref="Finish"/> has returned.
/// For tools: it blocks on the disk.
/// </summary>
public sealed class TableImport : IDisposable
{
    private const int WriteBytes = 1 << 20;
    private const ulong Number = 1;

    private readonly IFiles files;
    private readonly long keyCountMax;
    private TableWriter? writer;
    private IFile? file;
    private long writtenBytes;

    private TableImport(IFiles files, long keyCountMax)
    {
        this.files = files;
        this.keyCountMax = keyCountMax;
    }

    /// <summary>Takes effect only before the first entry.</summary>
    public TableFormat Format { get; set; } = TableFormat.Version2;

    private TableWriter Writer => writer ??= new TableWriter(new TableOptions().BlockBytes, keyCountMax, Format);

    /// <param name="keyCountMax">At least the number of distinct keys.</param>
    /// <exception cref="DiskException">The folder has tables already, or the disk failed.</exception>
    public static TableImport Begin(IFiles files, long keyCountMax)
    {
        ArgumentNullException.ThrowIfNull(files);
        files.CreateDirectory(ManifestFile.Folder);
        files.SyncDirectory("");
        if (files.Exists(ManifestFile.Path))
            throw new DiskException($"{files.Location}/{ManifestFile.Path}", "create", "the directory already contains tables");
        return new TableImport(files, keyCountMax) { file = files.Create(ManifestTable.PathOf(Number)) };
    }

    /// <summary>Adds the next entry: a greater key, or a lower version of the same key.</summary>
    public void Add(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(key.Length, TableStore.KeyBytesMax);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, TableStore.ValueBytesMax);
        Writer.Append(key, version, value);
        if (Writer.Pending.Length >= WriteBytes)
            Write();
    }

    /// <summary>
    /// Makes the entries (at least one) the state of the folder, which contains the log up to <paramref name="applied"/>.
    /// </summary>
    public void Finish(LogPosition applied)
    {
        var table = ManifestTable.From(Number, Writer.Finish());
        Write();
        file!.Sync();
        files.SyncDirectory(ManifestFile.Folder);
        ManifestFile.Create(files, new Manifest(applied, Number + 1, [table]));
    }

    public void Dispose() => file?.Dispose();

    private void Write()
    {
        var bytes = Writer.Pending.Span;
        file!.Write(bytes, writtenBytes);
        writtenBytes += bytes.Length;
        Writer.ClearPending();
    }
}
