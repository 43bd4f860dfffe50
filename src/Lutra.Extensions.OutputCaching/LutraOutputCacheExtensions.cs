using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Caching;
using Lutra.Extensions.OutputCaching;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the output cache in a store.</summary>
public static class LutraOutputCacheExtensions
{
    /// <summary>
    /// Adds output caching whose responses and evictions by tag all replicas share. Responses above 1 MiB are not cached.
    /// <see cref="OutputCacheOptions.SizeLimit"/> bounds its size in the store, history included, and in each replica's memory.
    /// </summary>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    /// <param name="prefix">Precedes all keys of the cache. Null: "output-cache/" below the application's prefix.</param>
    /// <param name="storeTimeout">How long a request waits for the store before it does without the cache. Default: 2 seconds.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is not positive, or exceeds a day.</exception>
    public static IServiceCollection AddLutraOutputCache(
        this IServiceCollection services, string? store = null, string? prefix = null, TimeSpan? storeTimeout = null)
    {
        var timeout = storeTimeout ?? TimeSpan.FromSeconds(2);
        if (timeout <= TimeSpan.Zero || timeout > TimeSpan.FromDays(1))
            throw new ArgumentOutOfRangeException(nameof(storeTimeout), storeTimeout, "Must be positive, and at most a day.");
        services.TryAddSingleton(provider => new RequestStarts(provider.GetTime()));
        services.AddOptions<OutputCacheOptions>().Configure<RequestStarts>((options, starts) => options.AddBasePolicy(starts));
        services.TryAddSingleton(provider => new CacheConnections(provider));
        services.CheckAtStart(provider => PrefixIn(provider));
        return services.AddOutputCache().Replace(ServiceDescriptor.Singleton<IOutputCacheStore>(provider =>
        {
            var (limit, time) = (provider.GetRequiredService<IOptions<OutputCacheOptions>>().Value.SizeLimit, provider.GetTime());
            var connection = provider.GetRequiredService<CacheConnections>().To(store);
            var entries = new TaggedStore(connection, PrefixIn(provider), safeShare => Math.Min(limit, safeShare ?? limit), timeout, time);
            return new LutraOutputCacheStore(entries, limit, provider.GetRequiredService<RequestStarts>(), time);
        }));

        string PrefixIn(IServiceProvider provider) => provider.PrefixOf(store, prefix, "output-cache/");
    }
}
