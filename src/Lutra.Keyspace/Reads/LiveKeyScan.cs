using Lutra.Keyspace.Layout;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>Lists the sizes of the first live keys in a range, with bounded work and without reading large values.</summary>
internal static class LiveKeyScan
{
    private const int KeysMax = 10_000;

    // Tombstones that an earlier scan has passed are skipped, so a scan that ends at this limit gets further the next time.
    private const int VisitsMax = 1_000_000;

    /// <param name="share">The part of the limits that it may use, up to 1.</param>
    /// <returns>All live keys before <c>End</c>, which is <paramref name="to"/> unless a limit was reached.</returns>
    public static (List<SampledEntry> Live, byte[] End) Of(TableView tables, byte[] from, byte[] to, double share)
    {
        List<SampledEntry> live = [];
        var (cursor, visits) = (tables.OpenKeys(), 0);
        for (var found = cursor.Seek(from); found && cursor.Key.SequenceCompareTo(to) < 0; visits++)
        {
            if (live.Count >= KeysMax * share || visits >= VisitsMax * share)
                return (live, cursor.Key.ToArray());
            if (LiveEntryAt(tables, cursor) is { } entry)
            {
                live.Add(entry);
                found = cursor.Next();
            }
            else
            {
                found = cursor.SkipDeleted(ulong.MaxValue);
            }
        }
        return (live, to);
    }

    private static SampledEntry? LiveEntryAt(TableView tables, KeyCursor cursor)
    {
        var unreadBytes = cursor.UnreadBytes(ulong.MaxValue);
        if (unreadBytes > KeyVersion.TombstoneBytesMax && tables.TryGetVersion(cursor.Key, ulong.MaxValue, out var version))
            return new SampledEntry(cursor.Key.ToArray(), version, unreadBytes, Weight: 1);
        return cursor.TryGet(ulong.MaxValue, out version, out var value) && !KeyVersion.IsTombstoneRecord(value.Span)
            ? new SampledEntry(cursor.Key.ToArray(), version, value.Length, Weight: 1)
            : null;
    }
}
