using Lutra.Recipes.Locks;

namespace Lutra;

/// <summary>A lock that this program holds until it disposes or loses it.</summary>
public sealed class HeldLock : IAsyncDisposable
{
    private readonly QueueEntry entry;

    internal HeldLock(QueueEntry entry) => this.entry = entry;

    /// <summary>
    /// A number that increases with every holder. Send it with writes to other systems and let them reject numbers lower than the highest
    /// they have seen: a holder that was suspended may not know yet that it lost the lock.
    /// </summary>
    public long FencingToken => entry.Revision.Value;

    /// <summary>A transaction condition that is true while the lock is held: the fencing token for writes to this store.</summary>
    public Compare IsHeld => entry.IsHeld;

    /// <summary>
    /// Cancelled before another program can get the lock because this one's lease expired, and on dispose. If somebody deletes <see cref="Key"/>,
    /// it is cancelled at once, but the next holder may already run; <see cref="IsHeld"/> and <see cref="FencingToken"/> cover that case.
    /// </summary>
    public CancellationToken Lost => entry.Lease.Lost;

    /// <summary>This holder's key in the store.</summary>
    public ReadOnlyMemory<byte> Key => entry.Key;

    /// <summary>Releases the lock. If no server can be reached, it is released after its time to live.</summary>
    public ValueTask DisposeAsync() => entry.DisposeAsync();
}
