using System.Runtime.InteropServices;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Reads;

namespace Lutra.Node.Watches;

/// <summary>
/// Keys of a part of a large revision. A watch later reads the changes from its first match to its last, so that thousands of watches with
/// one match each do not all read the whole part. A watch with many matches gets the whole part after a single search. Hub only.
/// </summary>
internal sealed class ChangedKeys
{
    private const int FewMatchesMax = 256;

    private static readonly KeyOrder keyOrder = KeyOrder.Instance;

    private readonly List<ReadOnlyMemory<byte>> keys = [];
    private readonly List<ChangePosition> positions = [];
    private ChangePosition from;
    private ChangePosition end;

    // The keys of a single deletion arrive sorted.
    private bool isSorted = true;

    public void Add(ReadOnlyMemory<byte> key, ChangePosition position)
    {
        if (keys.Count == 0)
            from = position;
        else
            isSorted &= keyOrder.Compare(keys[^1], key) <= 0;
        keys.Add(key);
        positions.Add(position);
        end = position.Next;
    }

    /// <summary>Extends <see cref="Watcher.Located"/> over those of these changes that are in the watch's range.</summary>
    public void Locate(Watcher watcher)
    {
        if (!isSorted)
            CollectionsMarshal.AsSpan(keys).Sort(CollectionsMarshal.AsSpan(positions), keyOrder);
        isSorted = true;
        var found = keys.BinarySearch(watcher.Range.From, keyOrder);
        var first = found < 0 ? ~found : found;
        if (IsMatch(first + FewMatchesMax))
        {
            Extend(watcher, from, end);
            return;
        }

        // The search finds any one of the changes of a key, should there be several.
        while (first > 0 && IsMatch(first - 1))
            first--;
        for (var at = first; IsMatch(at); at++)
            Extend(watcher, positions[at], positions[at].Next);

        bool IsMatch(int at) => at < keys.Count && watcher.Range.Contains(keys[at].Span);
    }

    public void Clear()
    {
        keys.Clear();
        positions.Clear();
        isSorted = true;
    }

    private static void Extend(Watcher watcher, ChangePosition from, ChangePosition end)
    {
        var known = watcher.Located ?? (from, end);
        watcher.Located = (from.IsBefore(known.From) ? from : known.From, known.End.IsBefore(end) ? end : known.End);
    }
}
