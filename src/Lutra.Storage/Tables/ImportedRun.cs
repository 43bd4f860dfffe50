using Lutra.Storage.Files;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Maintenance;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables;

/// <summary>
/// Writes sorted entries as a run of tables of the size that merges write. To free space in one large table, a merge would need room for
/// a copy of it. Blocks on the disk.
/// </summary>
/// <param name="begin">Creates the writer of a table with at most so many keys.</param>
internal sealed class ImportedRun(IFiles files, TableOptions options, Func<ulong> nextNumber, Func<long, TableWriter> begin) : IDisposable
{
    private const int WriteBytes = 1 << 20;
    private const long KeysPerTableMin = 16 * 1024;

    private readonly List<ManifestTable> tables = [];
    private TableWriter? writer;
    private IFile? file;
    private ulong number;
    private long bytesMax = options.TableBytes;

    // The size of a filter is fixed in advance, so it follows the previous table, and a table also ends when its filter is full.
    private long keysMax = 16 * KeysPerTableMin;

    public void Append(ReadOnlySpan<byte> key, ulong version, ReadOnlySpan<byte> value, bool isReference = false)
    {
        var isFull = writer is not null && (writer.LengthBytes >= bytesMax || writer.EntryCount >= keysMax);
        if (isFull && key.SequenceCompareTo(writer!.LastKey) > 0)
            EndTable(writer);
        if (writer is null)
        {
            number = nextNumber();
            (file, writer) = (files.Create(ManifestTable.PathOf(number)), begin(keysMax));
        }

        writer.Append(key, version, value, isReference);
        if (writer.Pending.Length >= WriteBytes)
            Write(writer);
    }

    /// <summary>Returns the tables in order. They are synced; their folder is not.</summary>
    public List<ManifestTable> Finish()
    {
        if (writer is not null)
            EndTable(writer);
        return tables;
    }

    public void Dispose() => file?.Dispose();

    private void EndTable(TableWriter table)
    {
        tables.Add(ManifestTable.From(number, table.Finish()));
        Write(table);
        file!.Sync();
        file.Dispose();
        (file, writer) = (null, null);
        bytesMax = MergePolicy.TableBytes(tables.Sum(each => each.LengthBytes), options.TableBytes);
        keysMax = Math.Max(KeysPerTableMin, table.EntryCount * bytesMax / table.LengthBytes);
    }

    private void Write(TableWriter table)
    {
        file!.Write(table.Pending.Span, table.LengthBytes - table.Pending.Length);
        table.ClearPending();
    }
}
