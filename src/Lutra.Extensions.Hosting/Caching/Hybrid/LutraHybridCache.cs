using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Logging;
using static Microsoft.Extensions.Caching.Hybrid.HybridCacheEntryFlags;

namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>
/// A cache in each replica's memory above one in the store, whose changes reach all replicas. See docs/design/decisions/caches.md.
/// </summary>
internal sealed class LutraHybridCache : HybridCache, IAsyncDisposable, IDisposable
{
    private const int LocalOverheadBytes = 300;
    private const int StampBytes = 120;

    private static readonly TimeSpan ExpirationDefault = TimeSpan.FromMinutes(5);

    private readonly HybridCacheOptions standard;
    private readonly HybridCacheEntryOptions defaults;
    private readonly CacheSerializers serializers;
    private readonly ILogger logger;
    private readonly TaggedStore entries;
    private readonly CacheFeed feed;
    private readonly EntryClaims claims;
    private readonly Invalidations invalidations;
    private readonly CacheMetrics metrics;
    private readonly SharedLoads loads = new();
    private readonly MemoryCache local;

    // The types of which a value could not be serialized. Each is reported once.
    private readonly ConcurrentDictionary<Type, bool> reportedTypes = new();

    public LutraHybridCache(
        CacheConnection connection, string prefix, LutraHybridCacheOptions options, HybridCacheOptions standard,
        CacheSerializers serializers, TimeProvider time)
    {
        (this.standard, this.serializers, logger) = (standard, serializers, connection.Logger);
        defaults = new HybridCacheEntryOptions
        {
            Flags = options.DefaultEntryOptions?.Flags ?? standard.DefaultEntryOptions?.Flags,
            Expiration = options.DefaultEntryOptions?.Expiration ?? standard.DefaultEntryOptions?.Expiration,
            LocalCacheExpiration = LocalLifetimeOf(options.DefaultEntryOptions) ?? LocalLifetimeOf(standard.DefaultEntryOptions),
        };
        entries = new TaggedStore(connection, prefix, options.StoreLimitOf, options.StoreTimeout, time);
        feed = new CacheFeed(entries);
        claims = new EntryClaims(entries, options.SharedComputationTimeout);
        invalidations = new Invalidations(connection.Store, entries.Keys, options.MaxStaleness);
        metrics = new CacheMetrics(prefix, entries.Budget);
        local = new MemoryCache(new MemoryCacheOptions { SizeLimit = options.LocalCacheBytes, Clock = new Clock(time) });
    }

    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key, TState state, Func<TState, CancellationToken, ValueTask<T>> factory, HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null, CancellationToken cancellationToken = default) =>
        GetOrCreateAsync(
            key, (state, factory), static (given, _, token) => given.factory(given.state, token), options, tags, cancellationToken);

    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key, TState state, Func<TState, HybridCacheEntryContext, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null, IEnumerable<string>? tags = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!FlagsOf(options).HasFlag(DisableLocalCacheRead) && key is not null && local.TryGetValue(key, out var found)
            && found is CachedValue<T> { Proof.Holds: true } cached && invalidations.IsFresh)
        {
            metrics.Hit();
            return new(cached.Value);
        }

        if (IsValid(key))
            return MissAsync(RequestOf(key, options, tags), state, factory, cancellationToken);
        return FlagsOf(options).HasFlag(DisableUnderlyingData) ? default : factory(state, new(options), cancellationToken);
    }

    // A caller that cancels a change only stops waiting for it.
    public override async ValueTask SetAsync<T>(
        string key, T value, HybridCacheEntryOptions? options = null, IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!IsValid(key))
            return;
        var cached = Serialize(value);
        var replacing = cached.IsCacheable ? ReplaceAsync(RequestOf(key, options, tags), cached) : RemoveKeyAsync(key);
        await replacing.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public override ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        return key.Length > standard.MaximumKeyLength ? default : new(RemoveKeyAsync(key).WaitAsync(cancellationToken));
    }

    public override ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default) => tag switch
    {
        null => default,
        Invalidations.Everything => new(InvalidateAsync(entries.Keys.Entries, tag).WaitAsync(cancellationToken)),
        _ => new(InvalidateAsync(entries.Keys.Tag(tag), Invalidations.OfTag(tag)).WaitAsync(cancellationToken)),
    };

    public async ValueTask DisposeAsync()
    {
        await entries.Connection.DrainAsync().ConfigureAwait(false);
        await invalidations.DisposeAsync().ConfigureAwait(false);
        metrics.Dispose();
        local.Dispose();
    }

    public void Dispose() => Blocking.Run(DisposeAsync);

    private static TimeSpan? LocalLifetimeOf(HybridCacheEntryOptions? given) =>
        given?.Expiration < given?.LocalCacheExpiration ? given?.Expiration : given?.LocalCacheExpiration ?? given?.Expiration;

    private static HybridCacheEntryOptions OptionsOf(HybridCacheEntryContext context) => new()
    {
        Flags = context.Flags,
        Expiration = context.Expiration,
        LocalCacheExpiration = context.LocalCacheExpiration,
        LocalSize = context.LocalSize,
    };

    // The keys that Microsoft's implementation caches.
    private bool IsValid([NotNullWhen(true)] string? key)
    {
        if (!string.IsNullOrWhiteSpace(key) && key.Length <= standard.MaximumKeyLength && !key.AsSpan().ContainsAnyInRange('\0', '\x1f'))
            return true;
        logger.CacheKeyInvalid(standard.MaximumKeyLength);
        return false;
    }

    private HybridCacheEntryFlags FlagsOf(HybridCacheEntryOptions? given) => given?.Flags ?? defaults.Flags ?? None;

    private Request RequestOf(string key, HybridCacheEntryOptions? given, IEnumerable<string>? tags) => new(
        key, TaggedStore.TagsOf(tags), FlagsOf(given), given?.Expiration ?? defaults.Expiration ?? ExpirationDefault,
        TaggedStore.Bounded(LocalLifetimeOf(given) ?? defaults.LocalCacheExpiration ?? ExpirationDefault), given?.LocalSize ?? 0);

    private CachedValue<T> Serialize<T>(T value)
    {
        try
        {
            return CachedValue<T>.Of(value, serializers.Of<T>());
        }
        catch (Exception failure)
        {
            if (reportedTypes.TryAdd(typeof(T), true))
                logger.CacheValueUnserializable(failure, typeof(T));
            return CachedValue<T>.Uncacheable(value);
        }
    }

    /// <summary>Null if the value stays out of the store.</summary>
    private TaggedEntry? EntryOf<T>(Request request, CachedValue<T> cached) =>
        request.Flags.HasFlag(DisableDistributedCacheWrite) || cached.Bytes.Length > standard.MaximumPayloadBytes
            ? null
            : new(IsClaim: false, entries.DeadlineAfter(request.Lifetime), request.Tags, cached.Bytes);

    private async Task ReplaceAsync<T>(Request request, CachedValue<T> cached)
    {
        await feed.Opened.ConfigureAwait(false);
        var (proof, name) = (invalidations.Begin(request.Key, request.Tags), Invalidations.OfKey(request.Key));
        local.Remove(request.Key);
        var written = EntryOf(request, cached) is { } entry
            ? await entries.WriteAsync(request.Key, entry, request.Lifetime, [], name).ConfigureAwait(false)
            : null;
        if (written is not null)
            invalidations.Announced(name, written.Revision);

        // A value that stays out of the store still outdates the one that is there, and those of the other replicas.
        var revision = written?.Revision ?? await RemoveKeyAsync(request.Key).ConfigureAwait(false);
        Keep(request, cached, revision is { } at ? proof with { Revision = at.Value } : invalidations.Begin(request.Key, request.Tags));
    }

    private async ValueTask<T> MissAsync<TState, T>(
        Request request, TState state, Func<TState, HybridCacheEntryContext, CancellationToken, ValueTask<T>> factory,
        CancellationToken cancellationToken)
    {
        await feed.Opened.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!invalidations.HasFeed)
            feed.Reopen();
        var proof = invalidations.Begin(request.Key, request.Tags);
        var cached = await loads.RunAsync(request.Key, request.Flags, proof, Load, cancellationToken).ConfigureAwait(false);
        return cached is null ? default! : cached.Value;

        Task<CachedValue<T>?> Load(CancellationToken shared) => LoadAsync(request, proof, entry => factory(state, entry, shared), shared);
    }

    private async Task<CachedValue<T>?> LoadAsync<T>(
        Request request, Proof proof, Func<HybridCacheEntryContext, ValueTask<T>> compute, CancellationToken cancellationToken)
    {
        var serializer = serializers.Of<T>();
        CachedValue<T>? cached = null;
        var claim = await FindAsync(request, Accepts, cancellationToken).ConfigureAwait(false);
        var (stored, _, readAt) = claim.Found;
        if (cached is not null)
        {
            metrics.Hit();
            var left = TimeSpan.FromMilliseconds(
                Math.Min(stored!.DeadlineMillis - entries.NowMillis, request.LocalLifetime.TotalMilliseconds));
            Keep(request with { Tags = stored.Tags, LocalLifetime = left }, cached, invalidations.At(proof, readAt, stored.Tags));
            return cached;
        }

        metrics.Miss();
        if (request.Flags.HasFlag(DisableUnderlyingData))
            return null;
        var isStored = false;
        try
        {
            var isCurrent = readAt == default
                ? await feed.CatchUpAsync(new(proof.Revision)).ConfigureAwait(false)
                : await feed.CatchUpAsync().ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            var context = request.ToContext();
            cached = Serialize(await compute(context).ConfigureAwait(false));
            request = RequestOf(request.Key, OptionsOf(context), request.Tags);
            proof = proof with { Revision = Math.Max(proof.Revision, readAt.Value) };
            isStored = await StoreAsync(request, isCurrent && cached.IsCacheable ? cached : null, proof, claim).ConfigureAwait(false);
            return cached;
        }
        finally
        {
            // A retry that still found the claim would compute a value that it could not store.
            if (claim.IsOwn && !isStored)
                await claims.GiveUpAsync(request.Key, claim).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool Accepts(TaggedEntry entry)
        {
            try
            {
                cached = request.Flags.HasFlag(DisableDistributedCacheRead) ? null : CachedValue<T>.Read(entry.Value, serializer);
            }
            catch (Exception invalid)
            {
                logger.CacheEntryUnreadable(invalid, request.Key);
            }

            return cached is not null;
        }
    }

    /// <summary>Reads the entry, and claims it if a computed value is to be stored. Finds nothing if the store fails.</summary>
    private async ValueTask<EntryClaims.Claim> FindAsync(
        Request request, Func<TaggedEntry, bool> accepts, CancellationToken cancellationToken)
    {
        var (key, tags, flags, lifetime, _, _) = request;
        if ((flags & (DisableDistributedCacheWrite | DisableUnderlyingData)) == None)
            return await claims.ReadOrClaimAsync(key, tags, lifetime, accepts, cancellationToken).ConfigureAwait(false);
        if (flags.HasFlag(DisableDistributedCacheRead))
            return default;
        var found = await entries.ReadAsync(key).ConfigureAwait(false);
        return new(found.Entry is { IsClaim: false } entry && accepts(entry) ? found : found with { Entry = null });
    }

    /// <param name="cached">Null if the computed value must not be cached.</param>
    /// <returns>Whether the store has the value.</returns>
    private async ValueTask<bool> StoreAsync<T>(Request request, CachedValue<T>? cached, Proof proof, EntryClaims.Claim claim)
    {
        // Other replicas may have a value in memory that this caller has rejected.
        const HybridCacheEntryFlags Refresh = DisableLocalCacheRead | DisableDistributedCacheRead;
        var replaces = claim.Found.Entry is { IsClaim: false } || (request.Flags & (Refresh | DisableDistributedCacheWrite)) == Refresh;
        var announced = replaces ? Invalidations.OfKey(request.Key) : null;
        var written = cached is not null && EntryOf(request, cached) is { } entry
            ? await claims.FulfilAsync(request.Key, entry, request.Lifetime, claim, announced).ConfigureAwait(false)
            : null;
        if (written is { Succeeded: true })
        {
            if (announced is not null)
                invalidations.Announced(announced, written.Revision);
            Keep(request, cached!, proof with { Revision = written.Revision.Value });
            return true;
        }

        if (written is not null)
            return false;
        if (replaces)
        {
            var removing = RemoveKeyAsync(request.Key);
            await ((Task)removing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (removing is { IsCompletedSuccessfully: true, Result: { } at } && await feed.CatchUpAsync(at).ConfigureAwait(false))
                proof = invalidations.Past(proof, at);
        }

        if (cached is not null)
            Keep(request, cached, proof);
        return false;
    }

    private void Keep<T>(Request request, CachedValue<T> cached, Proof proof)
    {
        if (request.Flags.HasFlag(DisableLocalCacheWrite) || request.LocalLifetime <= TimeSpan.Zero || !proof.Holds)
            return;
        cached.Proof = proof;
        var sizeBytes = LocalOverheadBytes + (2L * sizeof(char) * request.Key.Length) + cached.Bytes.Length
            + request.Tags.Sum(tag => StampBytes + (sizeof(char) * tag.Length));
        local.Set(request.Key, cached, new MemoryCacheEntryOptions
        {
            AbsoluteExpirationRelativeToNow = request.LocalLifetime,
            Size = Math.Max(sizeBytes, request.LocalBytesMin),
        });
    }

    private Task<Revision?> RemoveKeyAsync(string key)
    {
        local.Remove(key);
        return InvalidateAsync(entries.Keys.Entry(key), Invalidations.OfKey(key));
    }

    /// <summary>This replica forgets the old values even if the store defers or refuses the removal.</summary>
    private async Task<Revision?> InvalidateAsync(KeyRange removed, string name)
    {
        Revision? revision = null;
        try
        {
            return revision = await feed.InvalidateAsync(removed, name).ConfigureAwait(false);
        }
        finally
        {
            if (revision is { } at)
                invalidations.Announced(name, at);
            else
                invalidations.Revoke(name);
        }
    }

    private sealed record Request(
        string Key, ImmutableArray<string> Tags, HybridCacheEntryFlags Flags, TimeSpan Lifetime, TimeSpan LocalLifetime, long LocalBytesMin)
    {
        public HybridCacheEntryContext ToContext() => new(new HybridCacheEntryOptions
        {
            Flags = Flags,
            Expiration = Lifetime,
            LocalCacheExpiration = LocalLifetime,
            LocalSize = LocalBytesMin > 0 ? LocalBytesMin : null,
        });
    }

    // Lifetimes in memory are relative, so the coarse clock suffices. Reading the precise one would take a third of a hit.
    private sealed class Clock(TimeProvider time) : ISystemClock
    {
        public DateTimeOffset UtcNow => time == TimeProvider.System
            ? new(DateTime.UnixEpoch.Ticks + (Environment.TickCount64 * TimeSpan.TicksPerMillisecond), TimeSpan.Zero)
            : time.GetUtcNow();
    }
}
