using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.OutputCaching;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the output cache in a store.</summary>
public static class LutraOutputCacheExtensions
{
    /// <summary>
    /// Adds output caching whose responses and evictions by tag all replicas share. Responses above 1 MiB are not cached.
    /// </summary>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    /// <param name="prefix">Precedes all keys of the cache.</param>
    /// <param name="storeTimeout">How long a request waits for the store before it does without the cache. Default: 2 seconds.</param>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is not positive, or exceeds a day.</exception>
    public static IServiceCollection AddLutraOutputCache(
        this IServiceCollection services, string? store = null, string prefix = "output-cache/", TimeSpan? storeTimeout = null)
    {
        var timeout = storeTimeout ?? TimeSpan.FromSeconds(2);
        if (timeout <= TimeSpan.Zero || timeout > TimeSpan.FromDays(1))
            throw new ArgumentOutOfRangeException(nameof(storeTimeout), storeTimeout, "Must be positive, and at most a day.");
        services.TryAddSingleton(provider => new RequestStarts(provider.GetTime()));
        services.AddOptions<OutputCacheOptions>().Configure<RequestStarts>((options, starts) => options.AddBasePolicy(starts));
        return services.AddOutputCache().Replace(ServiceDescriptor.Singleton<IOutputCacheStore>(provider => new LutraOutputCacheStore(
            provider.GetStore(store), prefix, timeout, provider.GetRequiredService<RequestStarts>(), provider.GetTime())));
    }
}
