using Lutra.Abstractions.Keys;

namespace Lutra.Node.Watches;

/// <summary>
/// Finds the watchers of a key. A dictionary holds watchers of single keys. Watchers of ranges are in a sorted array with the furthest end
/// of each part, so that a write does not visit all of them.
/// </summary>
/// <remarks>New ranges are searched one by one, until that has cost about as much as sorting them in.</remarks>
internal sealed class WatcherIndex
{
    // For each range, in searches of an unsorted one.
    private const int SortCost = 16;

    private static readonly Comparer<Watcher> startOrder = Comparer<Watcher>.Create(static (left, right) =>
        left.Range.From.Span.SequenceCompareTo(right.Range.From.Span) is not 0 and var order ? order : left.Number.CompareTo(right.Number));

    private readonly Dictionary<ReadOnlyMemory<byte>, List<Watcher>> byKey = new(KeyComparer.Instance);
    private readonly List<Watcher> unsorted = [];
    private Watcher[] byStart = [];
    private ReadOnlyMemory<byte>[] furthestEnd = [];
    private int removedFromSorted;
    private long unsortedCost;

    public void Add(Watcher watcher)
    {
        if (watcher.Range.IsSingleKey)
        {
            if (!byKey.TryGetValue(watcher.Range.From, out var same))
                byKey.Add(watcher.Range.From, same = []);
            same.Add(watcher);
            return;
        }

        unsorted.Add(watcher);
    }

    public void Remove(Watcher watcher)
    {
        SortIfDue();
        if (watcher.Range.IsSingleKey)
        {
            var same = byKey[watcher.Range.From];
            same.Remove(watcher);
            if (same.Count == 0)
                byKey.Remove(watcher.Range.From);
        }
        else if (!unsorted.Remove(watcher))
        {
            // A placeholder keeps the position until a quarter of the array consists of placeholders.
            byStart[Array.BinarySearch(byStart, watcher, startOrder)] = watcher.Placeholder;
            if (++removedFromSorted > 16 + (byStart.Length / 4))
                Sort();
        }
    }

    public void Find(ReadOnlySpan<byte> key, List<Watcher> into)
    {
        SortIfDue();
        if (byKey.Count > 0 && byKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var same))
            into.AddRange(same);
        FindSorted(0, byStart.Length, key, into);
        foreach (var watcher in unsorted)
        {
            if (watcher.Range.Contains(key))
                into.Add(watcher);
        }
    }

    // Not when a watcher is added, because thousands may move here at once.
    private void SortIfDue()
    {
        unsortedCost += unsorted.Count;
        if (unsortedCost > (long)SortCost * (byStart.Length + unsorted.Count))
            Sort();
    }

    private void Sort()
    {
        byStart = [.. byStart.Where(watcher => !watcher.IsPlaceholder), .. unsorted];
        unsorted.Clear();
        (removedFromSorted, unsortedCost) = (0, 0);
        Array.Sort(byStart, startOrder);
        furthestEnd = new ReadOnlyMemory<byte>[byStart.Length];
        FillEnds(0, byStart.Length);
    }

    // The furthest end of the ranges between from and to, stored at their middle. Empty means the end of the store.
    private ReadOnlyMemory<byte>? FillEnds(int from, int to)
    {
        if (from >= to)
            return null;
        var middle = (from + to) / 2;
        var furthest = Later(Later(byStart[middle].Range.End, FillEnds(from, middle)), FillEnds(middle + 1, to));
        furthestEnd[middle] = furthest!.Value;
        return furthest;
    }

    private static ReadOnlyMemory<byte>? Later(ReadOnlyMemory<byte>? left, ReadOnlyMemory<byte>? right)
    {
        if (left is not { } one || right is not { } other)
            return left ?? right;
        if (one.IsEmpty || other.IsEmpty)
            return ReadOnlyMemory<byte>.Empty;
        return one.Span.SequenceCompareTo(other.Span) >= 0 ? one : other;
    }

    private void FindSorted(int from, int to, ReadOnlySpan<byte> key, List<Watcher> into)
    {
        while (from < to)
        {
            var middle = (from + to) / 2;
            var end = furthestEnd[middle].Span;
            if (!end.IsEmpty && end.SequenceCompareTo(key) <= 0)
                return;
            FindSorted(from, middle, key, into);
            var watcher = byStart[middle];
            if (watcher.Range.From.Span.SequenceCompareTo(key) > 0)
                return;
            if (!watcher.IsPlaceholder && watcher.Range.Contains(key))
                into.Add(watcher);
            from = middle + 1;
        }
    }
}
