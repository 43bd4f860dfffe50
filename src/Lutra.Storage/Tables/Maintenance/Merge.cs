using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// Merges the newest runs into one, one table at a time. After each table it drops the old tables whose keys were all merged, so a merge
/// needs space for a few tables and not for a second copy of the store. It can end after any table: the remaining set is always valid.
/// </summary>
/// <param name="sources">Newest first.</param>
/// <param name="includesOldest">No older table remains.</param>
internal sealed class Merge(IReadOnlyList<Table> sources, bool includesOldest, long tableBytesMax)
{
    private ulong? firstWritten;

    /// <summary>The table that is being written; null between two.</summary>
    public MergeJob? Job { get; set; }

    /// <summary>The remaining sources, newest first; empty at the end.</summary>
    public IReadOnlyList<Table> Sources { get; private set; } = sources;

    /// <summary>The first key of the next table.</summary>
    public ReadOnlyMemory<byte> NextKey { get; private set; }

    /// <summary>The number of the newest table that this merge reads or has written.</summary>
    public ulong NewestNumber => firstWritten ?? Sources[0].Record.Number;

    public bool IncludesOldest => includesOldest;

    public long TableBytesMax => tableBytesMax;

    /// <summary>The approximate number of keys in the next table.</summary>
    public long KeyCount
    {
        get
        {
            var (keys, bytes) = (0L, 1L);
            foreach (var table in Sources)
                (keys, bytes) = (keys + table.Footer.KeyCount, bytes + table.Record.LengthBytes);
            // Slightly more, because keys and values differ in length.
            return (long)Math.Ceiling(keys * Math.Min(1, 1.25 * tableBytesMax / bytes));
        }
    }

    /// <summary>
    /// The sources that are not needed once everything before <paramref name="nextKey"/> is merged (null: everything). A finished source
    /// stays as long as an older one has keys in its range, because its deletions still hide them.
    /// </summary>
    public IReadOnlyList<Table> PassedAt(byte[]? nextKey)
    {
        if (nextKey is null)
            return Sources;
        List<Table> passed = [];
        List<Table> staying = [];
        for (var i = Sources.Count - 1; i >= 0; i--)
        {
            var table = Sources[i];
            var isPassed = table.Record.LargestKey.Span.SequenceCompareTo(nextKey) < 0
                && !staying.Exists(older => HasKeyWithin(older, table.Record));
            (isPassed ? passed : staying).Add(table);
        }
        return passed;
    }

    /// <param name="written">Null if nothing was kept.</param>
    public void Advance(IReadOnlyList<Table> passed, ManifestTable? written, byte[]? nextKey)
    {
        firstWritten ??= written?.Number;
        Sources = [.. Sources.Except(passed)];
        NextKey = nextKey;
    }

    /// <summary>
    /// Comparing the ranges is not enough. If keys were written in order, the last table of each run spans all newer keys without having any,
    /// because the index by revision follows them.
    /// </summary>
    private static bool HasKeyWithin(Table table, ManifestTable range)
    {
        if (table.Record.SmallestKey.Span.SequenceCompareTo(range.LargestKey.Span) > 0)
            return false;
        var cursor = new TableFileCursor(table.Newest, new ScanMemory());
        cursor.Seek(range.SmallestKey.Span, ulong.MaxValue);
        return cursor.IsValid && cursor.Key.SequenceCompareTo(range.LargestKey.Span) <= 0;
    }
}
