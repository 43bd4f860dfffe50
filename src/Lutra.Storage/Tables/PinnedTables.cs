using Lutra.Raft;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables;

/// <summary>Tables that stay on disk for a transfer until this is disposed.</summary>
internal sealed class PinnedTables : IDisposable
{
    private readonly SortedDictionary<ulong, Table> tables = [];
    private int isDisposed;

    internal PinnedTables(TableVersion version)
    {
        Applied = version.Durable;
        List<TableFile> files = [];
        foreach (var table in version.Tables)
        {
            table.Hold();
            var record = table.Record;
            tables.Add(record.Number, table);
            files.Add(new TableFile(record.Number, record.Path, record.LengthBytes, record.Checksum));
        }
        Files = files;
    }

    public LogPosition Applied { get; }

    /// <summary>Newest first, then the blob tables, as <see cref="TableStore.Install"/> expects them.</summary>
    public IReadOnlyList<TableFile> Files { get; }

    /// <summary>Reads raw bytes; fewer than requested only at the end of the file. The receiver verifies them.</summary>
    public int Read(TableFile file, Span<byte> target, long offset)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref isDisposed) != 0, this);
        return tables[file.Number].ReadRaw(target, offset);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
            return;
        foreach (var table in tables.Values)
            table.Release();
    }
}
