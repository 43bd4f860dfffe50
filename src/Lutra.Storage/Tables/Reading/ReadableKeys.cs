using Lutra.Storage.Files;
using Lutra.Storage.Tables.Format;
using Lutra.Storage.Tables.Memory;

namespace Lutra.Storage.Tables.Reading;

/// <summary>A damaged part of a table, which had keys from <paramref name="From"/> to <paramref name="Through"/> at most.</summary>
internal sealed record LostKeys(string Path, byte[] From, byte[] Through);

/// <summary>Lists the keys of damaged tables. Only a lookup tells whether the newest version of such a key is intact.</summary>
internal static class ReadableKeys
{
    public static Comparer<byte[]> Order { get; } = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));

    /// <summary>The distinct keys of all readable blocks and memtables, in order, beginning at <paramref name="from"/>.</summary>
    public static IEnumerable<byte[]> Of(TableVersion version, uint visible, byte[] from, Action<LostKeys> lost)
    {
        var sources = version.OpenKeys(visible).OfType<MemtableKeySource>().Select(source => KeysOf(source, from))
            .Concat(version.Runs.Select(run => run.Tables.SelectMany(table => KeysOf(table, from, lost))))
            .Select(keys => keys.GetEnumerator());
        var nearest = new PriorityQueue<IEnumerator<byte[]>, byte[]>(
            sources.Where(source => source.MoveNext()).Select(source => (source, source.Current)), Order);
        for (byte[]? last = null; nearest.TryDequeue(out var source, out var key);)
        {
            if (last is null || Order.Compare(key, last) > 0)
                yield return last = key;
            if (source.MoveNext())
                nearest.Enqueue(source, source.Current);
        }
    }

    private static IEnumerable<byte[]> KeysOf(MemtableKeySource source, byte[] from)
    {
        for (source.Seek(from); source.IsValid; source.Next())
            yield return source.Key.ToArray();
    }

    private static IEnumerable<byte[]> KeysOf(Table table, byte[] from, Action<LostKeys> lost)
    {
        var last = table.Record.SmallestKey.ToArray();
        return Below(table.Footer.Newest.Block, table.Newest.IndexLevels, table.Record.LargestKey.ToArray());

        IEnumerable<byte[]> Below(BlockHandle handle, int indexLevels, byte[] through)
        {
            var block = indexLevels == 0 && handle.IsLarge ? BlockBuilder.OfKey(through, 0) : TryRead(table, handle);
            if (block is null)
                lost(new LostKeys(table.Path, last, through));
            for (var entry = 0; entry < block?.Count; entry++)
            {
                var key = block.Key(entry).ToArray();
                if (Order.Compare(key, from) < 0)
                    continue;
                foreach (var each in indexLevels == 0 ? [key] : Below(BlockHandle.Read(block.ValueSpan(entry)), indexLevels - 1, key))
                    yield return each;
            }

            last = through;
        }
    }

    private static Block? TryRead(Table table, BlockHandle handle)
    {
        try
        {
            return table.Read(handle);
        }
        catch (DamagedFileException)
        {
            return null;
        }
    }
}
