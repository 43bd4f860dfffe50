using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Reading;

/// <summary>Bounds the size of a range of keys by the distance between its ends in each file. It reads only a few index blocks.</summary>
internal static class SpaceBound
{
    /// <summary>At least the <see cref="SampledEntry.Bytes"/> of the newest versions in a range.</summary>
    /// <param name="to">The key after the range.</param>
    /// <param name="enoughBytes">It stops reading once the bound is this low.</param>
    public static long Of(TableVersion version, uint visible, byte[] from, byte[] to, long enoughBytes)
    {
        var tables = Array.FindAll(version.Tables, table => table.HasBlobs || Overlaps(table.Record, from, to));
        var bytes = tables.Sum(table => table.Record.LengthBytes);
        foreach (var cursor in version.OpenMemtables(visible))
        {
            for (cursor.Seek(from, ulong.MaxValue); cursor.IsValid && cursor.Key.SequenceCompareTo(to) < 0; cursor.Next())
                bytes += SampledEntry.OverheadBytes + cursor.Key.Length + cursor.Value.Length;
        }
        foreach (var table in tables.OrderByDescending(table => table.Record.LengthBytes))
        {
            if (bytes <= enoughBytes)
                break;
            bytes -= table.Record.LengthBytes - (table.HasBlobs ? OfBlobs(table, from, to) : Between(table, from, to));
        }
        return bytes;
    }

    private static bool Overlaps(ManifestTable table, byte[] from, byte[] to) =>
        table.LargestKey.Span.SequenceCompareTo(from) >= 0 && table.SmallestKey.Span.SequenceCompareTo(to) < 0;

    private static long Between(Table table, byte[] from, byte[] to)
    {
        var start = table.Record.SmallestKey.Span.SequenceCompareTo(from) >= 0 ? 0 : table.Locate(from).Offset;
        if (table.Record.LargestKey.Span.SequenceCompareTo(to) < 0)
            return table.Record.LengthBytes - start;

        // The block with the first key after the range may begin within the range, unless it has only that key.
        var after = table.Locate(to);
        return after.Offset + (after.IsLarge ? 0 : after.LengthBytes) - start;
    }

    // Each group of blobs is sorted by itself.
    private static long OfBlobs(Table table, byte[] from, byte[] to)
    {
        var bytes = 0L;
        var last = BlobReference.GroupOf(table.Record.LargestKey.Span);
        for (var group = BlobReference.GroupOf(table.Record.SmallestKey.Span); group <= last; group++)
            bytes += Between(table, BlobReference.BlobKeyOf(group, from), BlobReference.BlobKeyOf(group, to));
        return bytes;
    }
}
