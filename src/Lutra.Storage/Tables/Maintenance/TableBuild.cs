using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Appends the current entry to a new table, or leaves it out.</summary>
/// <returns>The work that its value took, in bytes.</returns>
internal delegate int EntryCopy(TableCursor source, TableWriter writer);

/// <summary>
/// Writes the entries of a cursor to a new table in bounded steps. The table is not in the manifest yet, so nothing depends on it.
/// </summary>
/// <param name="from">The first key.</param>
/// <param name="lengthBytesMax">
/// The table ends after the key with which it reaches this size, or has read four times as much: where most is dropped, the old tables that
/// it has passed should not wait for a full one.
/// </param>
internal sealed class TableBuild(
    IFiles files, Action wake, ulong number, TableCursor source, EntryCopy copy, TableWriter writer, int stepBytes,
    ReadOnlyMemory<byte> from = default, long lengthBytesMax = long.MaxValue)
{
    private readonly PendingDiskRequest disk = new(files, wake);
    private readonly string path = ManifestTable.PathOf(number);
    private IFile? file;
    private long writtenBytes;
    private long unsyncedBytes;
    private long readBytes;
    private bool hasBegun;
    private bool isComplete;

    public bool IsBusy => disk.IsBusy;

    /// <summary>The finished table; null if no entry was kept.</summary>
    public ManifestTable? Result { get; private set; }

    /// <summary>Where the next table begins; null at the end of the source.</summary>
    public byte[]? NextKey { get; private set; }

    /// <summary>Copies entries as they are stored.</summary>
    /// <param name="pass">Decides which to keep; null keeps all.</param>
    public static EntryCopy Keeping(IMergePass? pass) => (source, writer) =>
    {
        var key = source.Key;
        var value = source.Value.Span;
        var (version, isReference) = (source.Version, source.IsReference);
        if (pass is null || pass.Keep(key, version, BlobReference.VisiblePart(value, isReference)))
            writer.Append(key, version, value, isReference);
        return value.Length;
    };

    /// <summary>Finished once the table is synced; the folder is not. After an exception call <see cref="Discard"/>.</summary>
    public Work Advance()
    {
        disk.ThrowIfFailed();
        writer.ClearPending();
        if (isComplete)
        {
            file?.Dispose();
            return Work.Finished;
        }
        if (Fill())
        {
            isComplete = true;
            if (writer.EntryCount == 0)
                return Work.Finished;
            Result = ManifestTable.From(number, writer.Finish());
        }
        var bytes = writer.Pending;
        if (bytes.IsEmpty)
            return Work.Unfinished;
        file ??= files.Create(path);
        unsyncedBytes += bytes.Length;
        var sync = isComplete || unsyncedBytes >= DiskRequest.UnsyncedBytesMax;
        disk.Submit(file, bytes, writtenBytes, sync);
        writtenBytes += bytes.Length;
        if (sync)
            unsyncedBytes = 0;
        return Work.Unfinished;
    }

    public void Close() => file?.Dispose();

    /// <summary>Deletes the file.</summary>
    public void Discard()
    {
        Close();
        try
        {
            if (files.Exists(path))
                files.DeleteInPieces(path);
        }
        catch (DiskException)
        {
            // The file is not in the manifest, so the next start deletes it.
        }
    }

    /// <summary>Returns true at the end of the table.</summary>
    private bool Fill()
    {
        if (!hasBegun)
            source.Seek(from.Span, ulong.MaxValue);
        hasBegun = true;
        for (var takenBytes = 0L; source.IsValid && takenBytes < stepBytes && writer.Pending.Length < stepBytes;)
        {
            var key = source.Key;
            var entryBytes = Block.EntryHeaderBytes + key.Length + copy(source, writer);
            takenBytes += entryBytes;
            readBytes += entryBytes;
            var last = writer.LengthBytes >= lengthBytesMax || readBytes / 4 >= lengthBytesMax ? key.ToArray() : null;
            source.Next();
            if (last is null || !source.IsValid || source.Key.SequenceEqual(last))
                continue;
            NextKey = source.Key.ToArray();
            return true;
        }
        return !source.IsValid;
    }
}
