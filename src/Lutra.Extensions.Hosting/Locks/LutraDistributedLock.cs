using Lutra.Extensions.Hosting;
using Medallion.Threading;

namespace Lutra;

/// <summary>A lock with a name. Not reentrant: each acquisition competes with all others.</summary>
public sealed class LutraDistributedLock : IDistributedLock
{
    private readonly ILutraClient store;
    private readonly HoldOptions? options;

    /// <summary>Names a lock without acquiring it.</summary>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public LutraDistributedLock(ILutraClient store, string name, HoldOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        (this.store, this.options, Name) = (store, options, name);
    }

    /// <summary>The lock's name, which is also the prefix of its keys.</summary>
    public string Name { get; }

    /// <summary>Waits for the lock, at most for <paramref name="timeout"/>. Returns null if it did not get it.</summary>
    /// <param name="timeout">Zero: do not wait. <see cref="Timeout.InfiniteTimeSpan"/>: no limit.</param>
    /// <inheritdoc cref="LutraLocks.TryAcquireAsync(string, TimeSpan, HoldOptions?, CancellationToken)" path="/exception"/>
    public async ValueTask<LutraDistributedLockHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        await store.Locks.TryAcquireAsync(Name, timeout, options, cancellationToken).ConfigureAwait(false) is { } held ? new(held) : null;

    /// <summary>Waits for the lock.</summary>
    /// <param name="timeout">Null: no limit.</param>
    /// <exception cref="TimeoutException">Others still have the lock after the timeout.</exception>
    /// <inheritdoc cref="LutraLocks.TryAcquireAsync(string, TimeSpan, HoldOptions?, CancellationToken)" path="/exception"/>
    public async ValueTask<LutraDistributedLockHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"Timed out after {timeout} waiting for the lock '{Name}'.");

    IDistributedSynchronizationHandle? IDistributedLock.TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Blocking.Run(() => TryAcquireAsync(timeout, cancellationToken));

    IDistributedSynchronizationHandle IDistributedLock.Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Blocking.Run(() => AcquireAsync(timeout, cancellationToken));

    async ValueTask<IDistributedSynchronizationHandle?> IDistributedLock.TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    async ValueTask<IDistributedSynchronizationHandle> IDistributedLock.AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        await AcquireAsync(timeout, cancellationToken).ConfigureAwait(false);
}
