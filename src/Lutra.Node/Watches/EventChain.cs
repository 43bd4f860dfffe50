using System.Runtime.InteropServices;
using Lutra.Keyspace;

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

    public SharedBatch ToBatch(Revision upTo)
    {
        if (batch is not null)
            return batch;
        var events = new WatchEvent[count];
        for (var chain = this; !chain.IsEmpty; chain = chain.earlier!)
            events[chain.count - 1] = chain.change!;
        return batch = new SharedBatch(new WatchBatch(upTo, ImmutableCollectionsMarshal.AsImmutableArray(events)), sizeBytes, Watches);
    }
}
