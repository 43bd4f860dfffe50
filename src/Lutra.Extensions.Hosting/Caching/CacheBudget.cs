using Lutra.Recipes.Diagnostics;
using Lutra.Recipes.Stores;
using Microsoft.Extensions.Logging;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>Admits a replica's writes while its cache is within its limit. Reserves space in the ledger in portions. Thread-safe.</summary>
internal sealed class CacheBudget
{
    private const int SharesOfCapacity = 8;
    private const int SharesOfQuota = 4;
    private const int PortionsMin = 64;
    private const long FirstPortionBytes = 32 * 1024;
    private const long RetryMillis = 1000;

    // The share of etcd's default quota.
    private const long OverdraftBytesDefault = 256L << 20;

    private readonly Lock gate = new();
    private readonly ILutraClient store;
    private readonly string prefix;
    private readonly Func<long?, long> limit;
    private readonly TimeSpan timeout;
    private readonly ILogger logger;
    private readonly CacheLedger ledger;
    private readonly Throttled reclaiming;
    private readonly Throttled measuring;
    private readonly Throttled settling;

    // The store's quota or disk, and the quota of a prefix that the cache shares with other keys. 0 if unknown.
    private long capacityBytes;
    private long sharedQuotaBytes;

    // Under the gate: what this replica has reserved and not yet written. Only announcements make it negative.
    private long balanceBytes;

    // Written under the gate: the tick counts until which no reservation is tried, and no write.
    private long refusedUntil;
    private long quotaFullUntil;

    // Under the gate: whether the last announcement was refused, so that a series of refusals is logged once.
    private bool isOverdrawn;

    // At most one reservation runs. Only it uses the size of the next portion, and whether the last one fell short.
    private Task reserving = Task.CompletedTask;
    private long portionBytes = FirstPortionBytes;
    private bool isUsedUp;

    /// <param name="limit">Gets a safe share of the store's capacity, or null if that is unknown.</param>
    /// <param name="timeout">The timeout of the writes that wait for a reservation.</param>
    public CacheBudget(ILutraClient store, CacheKeys keys, Func<long?, long> limit, TimeSpan timeout, ILogger logger)
    {
        (this.store, prefix, this.limit, this.timeout, this.logger) = (store, keys.Prefix, limit, timeout, logger);
        ledger = new CacheLedger(store, keys);
        reclaiming = new Throttled(ledger.ReclaimAsync);
        measuring = new Throttled(() => Task.WhenAll(MeasureCapacityAsync(), MeasureQuotaAsync()));
        settling = new Throttled(() => TrySpendAsync(1, CancellationToken.None).AsTask());
    }

    public long LimitBytes => limit(new[] { ShareBytes, QuotaShareBytes }.Min());

    private long? ShareBytes => Volatile.Read(ref capacityBytes) is > 0 and var capacity ? capacity / SharesOfCapacity : null;

    private long? QuotaShareBytes => Volatile.Read(ref sharedQuotaBytes) is > 0 and var quota ? quota / SharesOfQuota : null;

    /// <summary>Returns the last known size, and has it updated.</summary>
    public long Observe()
    {
        measuring.Request();
        reclaiming.Request();
        return ledger.UsedBytes;
    }

    /// <summary>Admits an announcement, which may exceed the limit by a share of the capacity. The next reservation pays for it.</summary>
    public bool TryOverdraw(long bytes)
    {
        lock (gate)
        {
            if (balanceBytes < -FirstPortionBytes)
                settling.Request();
            var wasOverdrawn = isOverdrawn;
            isOverdrawn = ledger.UsedBytes - balanceBytes - (ShareBytes ?? OverdraftBytesDefault) > LimitBytes;
            if (!isOverdrawn)
            {
                balanceBytes -= bytes;
                return true;
            }

            if (!wasOverdrawn)
                logger.CacheOverdrawn(prefix);
            Observe();
            return false;
        }
    }

    /// <returns>Null if the budget has no room for the write, or the quota has just refused one.</returns>
    public async ValueTask<TransactionResult?> TryWriteAsync(
        long bytes, Func<ValueTask<TransactionResult>> write, CancellationToken cancellationToken)
    {
        if (Environment.TickCount64 < Volatile.Read(ref quotaFullUntil))
            return null;
        if (!await TrySpendAsync(bytes, cancellationToken).ConfigureAwait(false))
            return null;
        try
        {
            return await write().ConfigureAwait(false);
        }
        catch (LutraException full) when (full.Error == LutraError.QuotaExceeded)
        {
            // The leader takes a while to refuse a put, which requests should not wait for.
            lock (gate)
                (balanceBytes, quotaFullUntil) = (balanceBytes + bytes, Environment.TickCount64 + RetryMillis);
            throw;
        }
    }

    private async ValueTask<bool> TrySpendAsync(long bytes, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task reserved;
            lock (gate)
            {
                if (balanceBytes >= bytes)
                {
                    balanceBytes -= bytes;
                    return true;
                }

                if (Environment.TickCount64 < refusedUntil)
                    return false;
                var balance = balanceBytes;
                if (reserving.IsCompleted)
                    reserving = Task.Run(() => ReserveAsync(bytes, balance), CancellationToken.None);
                reserved = reserving;
            }

            await reserved.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task MeasureCapacityAsync()
    {
        var bytes = store is IEmbeddedStore node ? node.CapacityBytes : (await store.StatusAsync().ConfigureAwait(false)).QuotaBytes;
        Volatile.Write(ref capacityBytes, bytes ?? 0);
    }

    // No key has this name, so the call costs little.
    private async Task MeasureQuotaAsync()
    {
        var quota = store is IQuotaSource source ? await source.QuotaOfAsync($"{prefix}probe", default).ConfigureAwait(false) : null;
        Volatile.Write(ref sharedQuotaBytes, quota?.Prefix.Length < prefix.Length ? quota.Bytes : 0);
    }

    private async Task ReserveAsync(long wantedBytes, long balance)
    {
        using var untraced = StoreDiagnostics.Suppress();
        measuring.Request();
        reclaiming.Request();

        // The limit depends on the store's capacity. A slow status call must not make the write time out, which counts as an outage.
        await measuring.FirstRun.WaitAsync(timeout / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (limitBytes, missing, debt) = (LimitBytes, wantedBytes - balance, Math.Max(0, -balance));

        // Portions grow, because what a process has left at its end counts as used until the next compaction.
        portionBytes = Math.Min(2 * portionBytes, (limitBytes / PortionsMin) + 1);
        var added = await ledger.AddAsync(used => used + missing > limitBytes ? debt : Math.Min(missing + portionBytes, limitBytes - used))
            .ConfigureAwait(false);
        if (added < missing && !isUsedUp)
            logger.CacheBudgetUsed(prefix, limitBytes);
        isUsedUp = added < missing;
        lock (gate)
            (balanceBytes, refusedUntil) = (balanceBytes + added, isUsedUp ? Environment.TickCount64 + RetryMillis : 0);
    }
}
