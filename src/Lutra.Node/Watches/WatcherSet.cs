using System.Collections;

namespace Lutra.Node.Watches;

/// <summary>
/// The watches of a group. Those with the same range and filters are twins: they form a ring, of which only the first is in the index. So a
/// change is matched once, however many clients watch the same keys. Hub only.
/// </summary>
internal sealed class WatcherSet : IReadOnlyCollection<Watcher>
{
    private static readonly EqualityComparer<Watcher> twins =
        EqualityComparer<Watcher>.Create(static (left, right) => left!.Interest == right!.Interest, static watcher => watcher.Interest.GetHashCode());

    private readonly HashSet<Watcher> firsts = new(twins);
    private readonly WatcherIndex index = new();

    public int Count { get; private set; }

    /// <summary>The watch after <paramref name="twin"/> in the ring of <paramref name="first"/>; null after the last.</summary>
    public static Watcher? NextTwin(Watcher first, Watcher twin) => twin.NextTwin == first ? null : twin.NextTwin;

    public void Add(Watcher watcher)
    {
        Count++;
        if (firsts.TryGetValue(watcher, out var first))
        {
            Link(first.PreviousTwin!, watcher);
            Link(watcher, first);
            return;
        }

        Link(watcher, watcher);
        AddFirst(watcher);
    }

    public void Remove(Watcher watcher)
    {
        Count--;
        var next = watcher.NextTwin!;
        Link(watcher.PreviousTwin!, next);
        (watcher.PreviousTwin, watcher.NextTwin) = (null, null);
        if (firsts.TryGetValue(watcher, out var first) && first != watcher)
            return;
        firsts.Remove(watcher);
        index.Remove(watcher);
        if (next != watcher)
            AddFirst(next);
    }

    /// <summary>Finds the first watch of each ring whose range has the key.</summary>
    public void Find(ReadOnlySpan<byte> key, List<Watcher> into) => index.Find(key, into);

    public IEnumerator<Watcher> GetEnumerator()
    {
        foreach (var first in firsts)
        {
            for (var twin = first; twin is not null; twin = NextTwin(first, twin))
                yield return twin;
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static void Link(Watcher previous, Watcher next) => (previous.NextTwin, next.PreviousTwin) = (next, previous);

    private void AddFirst(Watcher watcher)
    {
        firsts.Add(watcher);
        index.Add(watcher);
    }
}
