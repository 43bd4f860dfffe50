using System.Text.Json;
using Lutra.Extensions.Hosting;
using Microsoft.Extensions.Caching.Hybrid;

namespace Lutra;

/// <summary>Where a <see cref="HybridCache"/> keeps its entries, and how long it trusts its memory.</summary>
public sealed class LutraHybridCacheOptions
{
    // An instance of its own, unlike the same text when an application gives it. A binder also sets the value that it has found.
    private static readonly string PrefixDefault = new("hybrid-cache/");

    private const long DefaultBytes = 100L << 20;
    private const long DefaultStoreBytesMax = 1L << 30;

    /// <summary>The service key of the <see cref="ILutraClient"/>; null: the one without a key.</summary>
    public string? Store { get; set; }

    /// <summary>Precedes all keys of the cache. Default: "hybrid-cache/", below the application's prefix.</summary>
    public string Prefix { get; set; } = PrefixDefault;

    /// <summary>For what a call leaves unset. Default: those of <see cref="HybridCacheOptions"/>, or else 5 minutes.</summary>
    public HybridCacheEntryOptions? DefaultEntryOptions { get; set; }

    /// <summary>
    /// How long a replica that is cut off from the cluster still serves entries from its memory. Default: 5 seconds; minimum: 3 seconds.
    /// </summary>
    public TimeSpan MaxStaleness { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a call waits for the store before the cache does without, until it responds. Default: 2 seconds.</summary>
    public TimeSpan StoreTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a replica waits for a missing value that another one is computing, before it computes the value too. Default: zero, so
    /// only the callers within one replica share a computation.
    /// </summary>
    public TimeSpan SharedComputationTimeout { get; set; }

    /// <summary>
    /// The most that a replica keeps in memory, counted in serialized bytes. Default: the size limit of the memory cache, or else 100 MiB.
    /// </summary>
    public long LocalCacheBytes { get => OwnLocalCacheBytes ?? DefaultBytes; set => OwnLocalCacheBytes = value; }

    /// <summary>
    /// The most that the cache takes in the store, history included. Further values stay in memory. Default: an eighth of the quota or the
    /// disk, up to 1 GiB; 100 MiB if neither is known; and at most a quarter of the quota of a prefix around the cache.
    /// </summary>
    public long? StoreBytes { get; set; }

    /// <summary>
    /// For types without an <see cref="IHybridCacheSerializer{T}"/> among the services. Default: the options of the store, which
    /// <c>AddLutraJson</c> sets.
    /// </summary>
    public JsonSerializerOptions? JsonSerializerOptions { get; set; }

    internal long? OwnLocalCacheBytes { get; set; }

    internal string PrefixIn(IServiceProvider services) =>
        services.PrefixOf(Store, ReferenceEquals(Prefix, PrefixDefault) ? null : Prefix, PrefixDefault);

    internal long StoreLimitOf(long? safeShare) => StoreBytes ?? Math.Min(safeShare ?? DefaultBytes, DefaultStoreBytesMax);
}
