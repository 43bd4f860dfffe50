using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Caching.Distributed;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// A cache whose entries the store deletes when they expire. A lease carries the sliding expiration; the deadline is also kept in the entry,
/// because a lease can outlive it after a change of leader.
/// </summary>
internal sealed class LutraCache(ILutraClient store, string prefix, Consistency consistency, TimeProvider time) : IBufferDistributedCache
{
    // A read extends a short window by a tenth more, so that a busy entry is rewritten about ten times per window.
    private const int RewritesPerWindow = 10;

    // Leases count whole seconds and last at least an election, so shorter sliding windows are kept in the entry.
    private static readonly TimeSpan LeaseWindowMin = TimeSpan.FromSeconds(10);

    // Longer times, such as MaxValue, mean "never".
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(100 * 365);

    private readonly ReadOptions read = new(consistency);
    private readonly SharedLeases leases = new(store, time);
    private readonly PutBatches batches = new(store, time);

    // Concurrent readers share a rewrite: each one carries the whole value into the log, even if its comparison fails.
    private readonly ConcurrentDictionary<(string Key, Revision Revision), Lazy<Task>> rewrites = new();

    public byte[]? Get(string key) => Blocking.Run(() => FindAsync(key, CancellationToken.None))?.ToArray();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await FindAsync(key, token).ConfigureAwait(false))?.ToArray();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Run(() => PutAsync(key, value, options, CancellationToken.None));

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        await PutAsync(key, value, options, token).ConfigureAwait(false);

    public void Refresh(string key) => Get(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    public void Remove(string key) => Blocking.Run(() => store.DeleteAsync(NameOf(key)));

    public async Task RemoveAsync(string key, CancellationToken token = default) =>
        await store.DeleteAsync(NameOf(key), cancellationToken: token).ConfigureAwait(false);

    public bool TryGet(string key, IBufferWriter<byte> destination) => Blocking.Run(() => TryGetAsync(key, destination));

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        if (await FindAsync(key, token).ConfigureAwait(false) is not { } value)
            return false;
        destination.Write(value.Span);
        return true;
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) => Set(key, value.ToArray(), options);

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        new(SetAsync(key, value.ToArray(), options, token));

    private static TimeSpan? Finite(TimeSpan? lifetime) => lifetime > LifetimeMax ? null : lifetime;

    private string NameOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return prefix + key;
    }

    private async ValueTask<ReadOnlyMemory<byte>?> FindAsync(string key, CancellationToken cancellationToken)
    {
        var found = await store.GetAsync(NameOf(key), read, cancellationToken).ConfigureAwait(false);
        if (found is null || CacheEntry.Read(found.Value) is not { } entry)
            return null;
        var nowMillis = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (entry.IsExpiredAt(nowMillis) && !await WasRenewedAsync(found.Lease, entry.WindowMillis, cancellationToken).ConfigureAwait(false))
            return null;
        var rewrite = entry.WindowMillis != 0 && entry.DeadlineMillis < nowMillis + entry.WindowMillis
            ? rewrites.GetOrAdd((key, found.ModRevision), new Lazy<Task>(() => ExtendWindowAsync(key, found, entry, nowMillis))).Value
            : Task.CompletedTask;
        if (entry.IsSliding)
            await RenewAsync(found.Lease, cancellationToken).ConfigureAwait(false);
        await rewrite.WaitAsync(cancellationToken).ConfigureAwait(false);
        return entry.Value;
    }

    // Readers of release 0.2.0, and those whose rewrite was refused, renew only the lease. Its remaining time is rounded down to seconds.
    private async ValueTask<bool> WasRenewedAsync(long lease, long withinMillis, CancellationToken cancellationToken)
    {
        if (withinMillis < 1000)
            return false;
        try
        {
            var status = await store.LeaseAsync(lease, cancellationToken: cancellationToken).ConfigureAwait(false);
            return status.TtlSeconds > 0 && (status.GrantedTtlSeconds - status.TtlSeconds) * 1000 <= withinMillis;
        }
        catch (LutraException over) when (over.Error == LutraError.LeaseNotFound)
        {
            return false;
        }
    }

    private async ValueTask RenewAsync(long lease, CancellationToken cancellationToken)
    {
        try
        {
            await store.KeepAliveAsync(lease, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException over) when (over.Error == LutraError.LeaseNotFound)
        {
            // It expired or was replaced after the read.
        }
    }

    private async Task ExtendWindowAsync(string key, KeyValue found, CacheEntry entry, long nowMillis)
    {
        try
        {
            var extended = entry with { DeadlineMillis = nowMillis + entry.WindowMillis + (entry.WindowMillis / RewritesPerWindow) };
            var rewrite = new PutOperation(found.Key, extended.ToBytes(), IgnoreLease: true);
            await store.TransactAsync(new TransactionOperation([When.Unchanged(found)], [rewrite], [])).ConfigureAwait(false);
        }
        catch (LutraException)
        {
            // A full disk or a read-only user must not fail the read. The entry keeps its deadline.
        }
        finally
        {
            rewrites.TryRemove((key, found.ModRevision), out _);
        }
    }

    private async ValueTask PutAsync(string key, byte[] value, DistributedCacheEntryOptions expiry, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(expiry);
        var now = time.GetUtcNow();
        var left = Finite(expiry.AbsoluteExpirationRelativeToNow ?? (expiry.AbsoluteExpiration - now));
        if (left <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(expiry), expiry.AbsoluteExpiration, "The absolute expiration must be in the future.");
        var sliding = left <= expiry.SlidingExpiration ? null : Finite(expiry.SlidingExpiration);
        // An entry has room for one deadline, and the absolute one takes precedence.
        var window = left is null && sliding < LeaseWindowMin ? sliding : null;
        var entry = new CacheEntry(sliding is not null, (now + (left ?? window))?.ToUnixTimeMilliseconds() ?? 0, value)
        {
            WindowMillis = (long)Math.Ceiling(window?.TotalMilliseconds ?? 0),
        };
        var put = new PutOperation(Encoding.UTF8.GetBytes(NameOf(key)), entry.ToBytes());
        if (sliding is { } idle)
            await store.PutExpiringAsync(put, idle, cancellationToken: cancellationToken).ConfigureAwait(false);
        else if (left is { } life)
            await leases.WriteAsync(life, WriteAsync, cancellationToken).ConfigureAwait(false);
        else
            await WriteAsync(lease: 0).ConfigureAwait(false);

        async ValueTask<long> WriteAsync(long lease)
        {
            await batches.PutAsync(key, put with { Lease = lease }, cancellationToken).ConfigureAwait(false);
            return lease;
        }
    }
}
