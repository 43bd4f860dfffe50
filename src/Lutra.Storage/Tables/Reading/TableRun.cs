using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>Tables with disjoint keys in ascending order, as a merge writes them. A reader needs one of them for a key.</summary>
internal sealed class TableRun(Table[] tables)
{
    public IReadOnlyList<Table> Tables => tables;

    public long LengthBytes => tables.Sum(table => table.Record.LengthBytes);

    /// <summary>Splits tables, newest first, into runs: one whose keys follow those of the table before it belongs to its run.</summary>
    public static TableRun[] Split(IReadOnlyList<Table> tables)
    {
        List<TableRun> runs = [];
        for (var (from, next) = (0, 1); from < tables.Count; next++)
        {
            if (next < tables.Count && tables[next - 1].Record.LargestKey.Span.SequenceCompareTo(tables[next].Record.SmallestKey.Span) < 0)
                continue;
            runs.Add(new TableRun([.. tables.Skip(from).Take(next - from)]));
            from = next;
        }
        return [.. runs];
    }

    /// <summary>Reads tables, newest first, without the block cache. A blob reference is returned as the value.</summary>
    public static TableCursor OpenScan(IReadOnlyList<Table> tables)
    {
        var (cursors, scan) = (new List<EntryCursor>(), new ScanMemory());
        foreach (var run in Split(tables))
            run.OpenCursors(cursors, scan, blobs: null);
        return new TableCursor([.. cursors]);
    }

    /// <summary>The index of the first table with a key at or after this one; the number of tables if there is none.</summary>
    public int FirstFrom(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, tables.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (tables[middle].Record.LargestKey.Span.SequenceCompareTo(key) < 0)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    /// <inheritdoc cref="Table.TryGet"/>
    public bool TryGet(ReadOnlySpan<byte> key, ulong hash, ulong versionMax, ValuePart part, out StoredEntry found)
    {
        var place = FirstFrom(key);
        if (place < tables.Length)
            return tables[place].TryGet(key, hash, versionMax, part, out found);
        found = default;
        return false;
    }

    /// <inheritdoc cref="Table.TryGetOlder"/>
    public bool TryGetOlder(ReadOnlySpan<byte> key, ulong versionMax, ValuePart part, out StoredEntry found) =>
        tables[FirstFrom(key)].TryGetOlder(key, versionMax, part, out found);

    /// <summary>Walks the newest version of each key.</summary>
    public EntryCursor OpenNewest(ScanMemory? scan, BlobTables? blobs) =>
        tables.Length == 1 ? new TableFileCursor(tables[0].Newest, scan, blobs) : new RunCursor(this, ofOlder: false, scan, blobs);

    /// <summary>Adds cursors that together return each entry once.</summary>
    public void OpenCursors(List<EntryCursor> cursors, ScanMemory? scan, BlobTables? blobs)
    {
        cursors.Add(OpenNewest(scan, blobs));
        if (tables.Length > 1)
            cursors.Add(new RunCursor(this, ofOlder: true, scan, blobs));
        else if (tables[0].Older is { } older)
            cursors.Add(new TableFileCursor(older, scan, blobs));
    }
}
