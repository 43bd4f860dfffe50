using Lutra.Storage.Tables.Blobs;
using Lutra.Storage.Tables.Format;

namespace Lutra.Storage.Tables.Reading;

/// <summary>
/// Descends many trees together, level by level, and follows a sample of the subtrees within a range of keys. Subtrees that cross an end of
/// the range are always followed, so the rest of the store adds no error. It leaves the block cache alone.
/// </summary>
/// <param name="to">The key after the range; null: it has no end.</param>
internal sealed class TreeSample(byte[] from, byte[]? to, int blocksMax)
{
    private readonly ScanMemory scan = new();
    private readonly List<Subtree> leaves = [];
    private List<Subtree> indexes = [];

    public List<SampledEntry> Entries { get; } = [];

    /// <summary>The entries that refer to a blob, with its length.</summary>
    public List<SampledEntry> References { get; } = [];

    /// <summary>No subtree was left out.</summary>
    public bool IsWhole { get; private set; } = true;

    public bool IsBeforeEnd(ReadOnlySpan<byte> key) => to is null || key.SequenceCompareTo(to) < 0;

    public void Add(IEnumerable<(Table Table, int Run)> tables, bool ofOlder)
    {
        foreach (var (table, run) in tables)
        {
            var (record, tree) = (table.Record, ofOlder ? table.Older : table.Newest);
            if (tree is not null && Overlap(table.HasBlobs, record.SmallestKey.Span, record.LargestKey.Span) != Part.None)
                Enter(new Source(tree, run, table.HasBlobs), tree.Root(), tree.IndexLevels, record.LengthBytes, 1, record.SmallestKey.Span);
        }
        while (indexes.Count > 0)
        {
            (var level, indexes) = (indexes, []);
            Follow(level);
        }
        Follow(leaves);
        leaves.Clear();
    }

    private void Follow(List<Subtree> subtrees)
    {
        IsWhole &= subtrees.Count <= blocksMax;
        foreach (var (subtree, factor) in SizeSampling.Choose(subtrees, one => one.Bytes * one.Weight, blocksMax))
            Enter(subtree with { Weight = subtree.Weight * factor }, lowest: []);
    }

    private void Enter(Subtree subtree, ReadOnlySpan<byte> lowest)
    {
        var block = subtree.Source.Tree.Child(subtree.Parent, subtree.Entry, scan);
        if (subtree.Levels > 0)
        {
            Enter(subtree.Source, block, subtree.Levels, subtree.Bytes, subtree.Weight, lowest);
            return;
        }
        for (var entry = 0; entry < block.Count; entry++)
        {
            var isReference = block.IsReference(entry);
            var valueBytes = isReference ? BlobReference.Read(block.ValueSpan(entry)).LengthBytes : block.ValueSpan(entry).Length;
            Take(isReference ? References : Entries, subtree.Source, block, entry, valueBytes, subtree.Weight);
        }
        scan.Return(block);
    }

    /// <param name="levels">The number of index levels from this block down.</param>
    /// <param name="lowest">No key below this block is lower; empty if all are within the range.</param>
    private void Enter(Source source, Block index, int levels, long bytes, double weight, ReadOnlySpan<byte> lowest)
    {
        for (var entry = 0; entry < index.Count; entry++)
        {
            if (levels == 1 && source.Tree.IsLarge(index, entry))
            {
                Take(Entries, source, index, entry, source.Tree.LargeValueBytes(index, entry), weight);
                continue;
            }

            // An index block follows its subtree in the file. The distance is only a guess, which affects the variance but adds no bias.
            var handle = source.Tree.Handle(index, entry);
            var distance = entry == 0 ? 0 : handle.Offset - source.Tree.Handle(index, entry - 1).Offset;
            var size = levels == 1 ? handle.LengthBytes : Math.Max(Math.Max(distance, handle.LengthBytes), bytes / index.Count);
            var subtree = new Subtree(source, index, entry, levels - 1, size, weight);
            var low = entry == 0 ? lowest : index.Key(entry - 1);
            var part = lowest.IsEmpty ? Part.All : Overlap(source.HasBlobs, low, index.Key(entry));
            if (part == Part.All)
                (levels == 1 ? leaves : indexes).Add(subtree);
            else if (part == Part.Some)
                Enter(subtree, low);
        }
    }

    private void Take(List<SampledEntry> target, Source source, Block block, int entry, int valueBytes, double weight)
    {
        var key = source.HasBlobs ? BlobReference.KeyOf(block.Key(entry)) : block.Key(entry);
        if (key.SequenceCompareTo(from) >= 0 && IsBeforeEnd(key))
            target.Add(new SampledEntry(key.ToArray(), block.Version(entry), valueBytes, weight, source.Run));
    }

    /// <summary>How many of the keys from <paramref name="low"/> up to and including <paramref name="high"/> are in the range.</summary>
    private Part Overlap(bool hasBlobs, ReadOnlySpan<byte> low, ReadOnlySpan<byte> high)
    {
        if (hasBlobs)
        {
            return BlobReference.GroupOf(low) == BlobReference.GroupOf(high)
                ? Overlap(hasBlobs: false, BlobReference.KeyOf(low), BlobReference.KeyOf(high))
                : Part.Some;
        }
        return high.SequenceCompareTo(from) < 0 || !IsBeforeEnd(low) ? Part.None
            : low.SequenceCompareTo(from) >= 0 && IsBeforeEnd(high) ? Part.All
            : Part.Some;
    }

    private enum Part
    {
        None,
        Some,
        All,
    }

    private sealed record Source(TableTree Tree, int Run, bool HasBlobs);

    /// <param name="Levels">The number of its index levels; 0 for a block of entries.</param>
    private readonly record struct Subtree(Source Source, Block Parent, int Entry, int Levels, long Bytes, double Weight);
}
