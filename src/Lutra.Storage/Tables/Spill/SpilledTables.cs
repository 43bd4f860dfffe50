using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Spill;

/// <summary>
/// Orders the tables of a spilled batch so that they form few runs: only tables that overlap must be in order of age. The lowest partition
/// comes first, so every merge that takes a part of the batch begins with the first key of the store, as <see cref="IMergePass"/> requires.
/// </summary>
internal sealed class SpilledTables
{
    // The runs of each partition, the newest on top.
    private readonly SortedDictionary<byte, Stack<List<Table>>> partitions = [];

    // Written from the memtable in which the batch began, so it spans the partitions.
    private Table? oldest;

    public IEnumerable<Table> NewestFirst => oldest is null ? [] : partitions.Values.SelectMany(runs => runs).SelectMany(run => run).Append(oldest);

    public static byte PartitionOf(ReadOnlySpan<byte> key) => key.IsEmpty ? default : key[0];

    public void Add(Table table)
    {
        if (oldest is null)
        {
            oldest = table;
            return;
        }

        var smallest = table.Record.SmallestKey.Span;
        if (!partitions.TryGetValue(PartitionOf(smallest), out var runs))
            partitions.Add(PartitionOf(smallest), runs = []);
        if (runs.TryPeek(out var newest) && newest[^1].Record.LargestKey.Span.SequenceCompareTo(smallest) < 0)
            newest.Add(table);
        else
            runs.Push([table]);
    }
}
