using Lutra.Recipes.Locks;

namespace Lutra;

/// <summary>
/// Distributed locks by name, compatible with those of etcd and etcdctl, granted in request order. A lease keeps each lock, so a suspended
/// holder can overlap with the next one for a moment: <see cref="HeldLock.FencingToken"/> protects against that.
/// </summary>
public sealed class LutraLocks
{
    private readonly ILutraClient client;

    internal LutraLocks(ILutraClient client) => this.client = client;

    /// <summary>Waits for the lock. Cancelling leaves the queue.</summary>
    /// <exception cref="LutraException">The name or time to live is invalid, the store is unavailable, or the lease was lost.</exception>
    public async ValueTask<HeldLock> AcquireAsync(string name, HoldOptions? options = null, CancellationToken cancellationToken = default) =>
        (await TryAcquireAsync(name, Timeout.InfiniteTimeSpan, options, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Takes the lock if it is free. Returns null if another program holds it or waits for it.</summary>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    public ValueTask<HeldLock?> TryAcquireAsync(string name, HoldOptions? options = null, CancellationToken cancellationToken = default) =>
        TryAcquireAsync(name, TimeSpan.Zero, options, cancellationToken);

    /// <summary>Lists the holder and the waiters of a lock, or the leader and the other candidates of an election.</summary>
    /// <exception cref="LutraException">The name is empty, or the store is unavailable or denies the read.</exception>
    public async ValueTask<LockStatus> StatusAsync(string name, CancellationToken cancellationToken = default)
    {
        List<KeyValue> entries = [];
        var pages = new LockQueue(client, name).ReadAsync(newestFirst: false, default, keysOnly: false, cancellationToken);
        await foreach (var page in pages.ConfigureAwait(false))
            entries.AddRange(page.Entries);
        return new LockStatus(entries);
    }

    /// <summary>Waits for the lock, and returns null if others still have it after the timeout. A free lock is always acquired.</summary>
    /// <param name="timeout">From zero to 49 days, or <see cref="Timeout.InfiniteTimeSpan"/>. Requests to the store have their own timeout.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    public async ValueTask<HeldLock?> TryAcquireAsync(
        string name, TimeSpan timeout, HoldOptions? options = null, CancellationToken cancellationToken = default)
    {
        if ((timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan) || timeout.TotalMilliseconds >= uint.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "Must be from zero to 49 days, or infinite.");

        // A read refuses a busy lock without a lease or a write.
        if (timeout == TimeSpan.Zero
            && await new LockQueue(client, name).FirstAsync(keysOnly: true, cancellationToken).ConfigureAwait(false) is (not null, _))
            return null;
        using var timer = new CancellationTokenSource(timeout, options?.Time ?? TimeProvider.System);
        var entry = await QueueEntry.TryAcquireAsync(client, name, default, options, timer.Token, cancellationToken).ConfigureAwait(false);
        return entry is null ? null : new HeldLock(entry);
    }
}
