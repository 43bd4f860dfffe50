namespace Lutra.Storage.Tables;

/// <summary>Takes entries at even distances from everything that is stored, to estimate which keys use the space.</summary>
internal static class SpaceSample
{
    private const int BlocksMax = 512;
    private const int EntriesMax = 4096;

    // About the size of a block: a small store has fewer than the maximum.
    private const int BlockBytes = 8 * 1024;

    /// <returns>Keys, each with the number of bytes that it represents.</returns>
    public static IEnumerable<(byte[] Key, long Bytes)> Of(TableVersion version, uint visible)
    {
        foreach (var sample in OfMemtable(version.Active, visible))
            yield return sample;
        foreach (var sample in version.Waiting.SelectMany(memtable => OfMemtable(memtable, uint.MaxValue)))
            yield return sample;

        var lengthBytes = version.Tables.Sum(table => table.Record.LengthBytes);
        var stepBytes = Math.Max(BlockBytes, lengthBytes / BlocksMax);
        for (var place = stepBytes / 2; place < lengthBytes; place += stepBytes)
        {
            if (Table.FindBlockIn(version.Tables, place, skipsLarge: true) is not (var table, { Count: > 0 } block))
                continue;
            var key = block.Key(block.Count / 2);
            yield return ((version.Tables[table].HasBlobs ? BlobReference.KeyOf(key) : key).ToArray(), stepBytes);
        }
    }

    private static IEnumerable<(byte[] Key, long Bytes)> OfMemtable(Memtable memtable, uint visible)
    {
        var step = 1 + (Math.Min(memtable.Count, visible) / EntriesMax);
        var cursor = new MemtableCursor(memtable, visible);
        cursor.Seek([], ulong.MaxValue);
        for (var at = 0L; cursor.IsValid; cursor.Next(), at++)
        {
            if (at % step == 0)
                yield return (cursor.Key.ToArray(), step * (cursor.Key.Length + cursor.Value.Length));
        }
    }
}
