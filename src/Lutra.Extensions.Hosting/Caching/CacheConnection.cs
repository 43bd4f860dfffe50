using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Stores;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// The circuit breaker between the caches of a replica and their store. While it is open, invalidations are deferred. The caches share one
/// queue, because a value must be removed before those that are computed from it. Thread-safe.
/// </summary>
internal sealed class CacheConnection(ILutraClient store, ILogger logger) : IDisposable
{
    private const int DeferredMax = 1000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private Queue<Invalidation> deferred = [];
    private ImmutableArray<CacheKeys> caches = [];

    [SuppressMessage("Usage", "CA2213", Justification = "A token source without timer or link holds nothing to dispose of.")]
    private volatile CancellationTokenSource outage = new();
    private volatile Task replaying = Task.CompletedTask;
    private volatile bool isDisposed;
    private Task recovering = Task.CompletedTask;
    private Task? draining;

    public delegate ValueTask<TransactionResult> Invalidation(CancellationToken cancellationToken);

    public ILutraClient Store => store;

    public ILogger Logger => logger;

    public ImmutableArray<CacheKeys> Caches => caches;

    public bool IsAvailable => !outage.IsCancellationRequested;

    public void Add(CacheKeys cache) => ImmutableInterlocked.Update(ref caches, all => all.Add(cache));

    /// <param name="call">Its token is cancelled when an outage begins, so that no write follows the deferred invalidations.</param>
    /// <returns>The default if the store is unavailable.</returns>
    /// <exception cref="LutraException">The store refuses the call.</exception>
    public async ValueTask<T?> TryAsync<T>(Func<CancellationToken, ValueTask<T>> call, TimeSpan timeout)
    {
        var current = outage;
        if (current.IsCancellationRequested)
            return default;
        try
        {
            var running = call(current.Token);
            return running.IsCompleted
                ? await running.ConfigureAwait(false)
                : await running.AsTask().WaitAsync(timeout).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsOutage(failure))
        {
            lock (gate)
            {
                if (!current.IsCancellationRequested)
                {
                    _ = current.CancelAsync();
                    recovering = Task.Run(() => RecoverAsync(failure.Message));
                }
            }

            return default;
        }
    }

    /// <returns>Null if the invalidation was deferred.</returns>
    /// <exception cref="LutraException">The store refuses it.</exception>
    public async Task<Revision?> InvalidateAsync(Invalidation invalidate, TimeSpan timeout)
    {
        while (true)
        {
            // Otherwise a busy replica would fill the queue faster than it is replayed.
            await replaying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await TryAsync(invalidate.Invoke, timeout).ConfigureAwait(false) is { } done)
                return done.Revision;
            lock (gate)
            {
                if (IsAvailable)
                    continue;
                if (deferred.Count < DeferredMax)
                    deferred.Enqueue(invalidate);
                else
                    deferred = new([ClearAsync]);
                return null;
            }
        }
    }

    /// <summary>Gives deferred invalidations a last chance. The caches call it, because they are disposed before their client.</summary>
    public async ValueTask DrainAsync()
    {
        lock (gate)
        {
            // A host stops its embedded node before it disposes of services.
            draining ??= deferred.Count == 0 || store is IEmbeddedStore ? Task.CompletedTask : recovering.WaitAsync(DrainTimeout);
        }

        await draining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        isDisposed = true;
        if (deferred.Count > 0)
            logger.InvalidationsLost("The application stops before the store is available again.");
    }

    private bool IsOutage(Exception failure) => failure is TimeoutException or OperationCanceledException
        or LutraException { Error: LutraError.Unavailable or LutraError.OutcomeUnknown or LutraError.Overloaded }
        || (failure is LutraException { Error: LutraError.Stopped, IsClientDisposed: false } && store is not IEmbeddedStore);

    private ValueTask<TransactionResult> ClearAsync(CancellationToken cancellationToken) => store.TransactAsync(
        new([], [.. caches.SelectMany(cache => new DeleteOperation[] { new(cache.Entries), new(cache.Feed) })], []), cancellationToken);

    private async Task RecoverAsync(string reason)
    {
        logger.CachesCutOff(reason);
        using var untraced = StoreDiagnostics.Suppress();
        for (; !isDisposed; await Task.Delay(RetryDelay).ConfigureAwait(false))
        {
            try
            {
                await ProbeAsync().ConfigureAwait(false);
                await (replaying = ReplayAsync()).ConfigureAwait(false);
                logger.CachesReconnected();
                return;
            }
            catch (Exception)
            {
                // Whatever the failure, only this loop ends the outage.
            }
        }
    }

    // A store whose disks stall still answers reads.
    private async Task ProbeAsync()
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout);
        await store.RangeAsync(new RangeOperation(caches[0].Probe), timeout.Token).ConfigureAwait(false);
        try
        {
            await store.DeleteAsync(new DeleteOperation(caches[0].Probe), timeout.Token).ConfigureAwait(false);
        }
        catch (LutraException refused) when (!IsOutage(refused))
        {
            // A store that is read-only has answered too.
        }
    }

    private async Task ReplayAsync()
    {
        while (true)
        {
            Queue<Invalidation> queue;
            Invalidation? next;
            lock (gate)
            {
                queue = deferred;
                if (!queue.TryPeek(out next))
                {
                    outage = new CancellationTokenSource();
                    return;
                }
            }

            try
            {
                using var timeout = new CancellationTokenSource(ReplayTimeout);
                await next(timeout.Token).ConfigureAwait(false);
            }
            catch (LutraException refused) when (!IsOutage(refused))
            {
                logger.InvalidationsLost(refused.Message);
            }

            lock (gate)
                queue.Dequeue();
        }
    }
}
