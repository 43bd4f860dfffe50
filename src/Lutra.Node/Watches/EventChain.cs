using System.Runtime.InteropServices;
using Lutra.Keyspace.Reads;

namespace Lutra.Node.Watches;

/// <summary>
/// The events that one step has collected for a watch, linked from the last to the first. Watches with the same events have the same
/// chain, so ten thousand of them take the memory of one and share a batch.
/// </summary>
internal sealed class EventChain
{
    private const int LinkBytes = 96;

    private readonly EventChain? earlier;
    private readonly WatchEvent? change;
    private readonly long sizeBytes;
    private readonly int count;
    private EventChain? longer;
    private (long After, EventChain? Chain) tail;
    private SharedBatch? batch;

    /// <summary>An empty chain.</summary>
    public EventChain()
    {
    }

    private EventChain(EventChain earlier, WatchEvent change, ChangePosition position)
    {
        (this.earlier, this.change) = (earlier, change);
        (sizeBytes, count) = (earlier.sizeBytes + SharedBatch.SizeOf(change), earlier.count + 1);
        (First, Last) = (earlier.IsEmpty ? position : earlier.First, position);
    }

    /// <summary>The events of <paramref name="last"/> from the last one of <paramref name="first"/> on.</summary>
    private EventChain(EventChain first, EventChain last)
    {
        (earlier, change) = (last.earlier, last.change);
        (sizeBytes, count) = (last.sizeBytes - first.earlier!.sizeBytes, last.count - first.earlier.count);
        (First, Last) = (first.Last, last.Last);
    }

    public bool IsEmpty => count == 0;

    public ChangePosition First { get; }

    public ChangePosition Last { get; }

    /// <summary>The number of watches whose events end here.</summary>
    public int Watches { get; set; }

    /// <param name="usedBytes">Grows by the memory that this takes.</param>
    public EventChain Append(WatchEvent next, ChangePosition position, ref long usedBytes)
    {
        if (longer is not null && ReferenceEquals(longer.change, next))
            return longer;
        usedBytes += LinkBytes;
        return longer = new EventChain(this, next, position);
    }

    /// <summary>The chain without the events of a revision and later ones.</summary>
    public EventChain Before(long revision)
    {
        var chain = this;
        while (!chain.IsEmpty && chain.Last.Revision >= revision)
            chain = chain.earlier!;
        return chain;
    }

    /// <summary>The events after a revision, to be made a batch; null if there are none.</summary>
    public EventChain? After(long revision)
    {
        if (IsEmpty || Last.Revision <= revision)
            return null;
        if (First.Revision > revision)
            return this;
        if (tail.After != revision)
        {
            var first = this;
            while (first.earlier!.Last.Revision > revision)
                first = first.earlier;
            tail = (revision, new EventChain(first, this));
        }

        return tail.Chain;
    }

    public SharedBatch ToBatch(Revision upTo)
    {
        if (batch is not null)
            return batch;
        var events = new WatchEvent[count];
        for (var (chain, at) = (this, count - 1); at >= 0; chain = chain.earlier!, at--)
            events[at] = chain.change!;
        var whole = new WatchBatch(upTo, ImmutableCollectionsMarshal.AsImmutableArray(events));
        return batch = new SharedBatch(new EncodedEvents(whole), sizeBytes, Watches);
    }
}
