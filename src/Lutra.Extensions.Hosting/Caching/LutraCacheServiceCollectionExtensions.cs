using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Caching;
using Lutra.Extensions.Hosting.Caching.Hybrid;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a cache in a store.</summary>
public static class LutraCacheServiceCollectionExtensions
{
    /// <summary>Adds an <see cref="IDistributedCache"/>, as sessions need it.</summary>
    public static IServiceCollection AddLutraCache(this IServiceCollection services, Action<LutraCacheOptions>? configure = null)
    {
        services.AddOptions<LutraCacheOptions>().Configure(configure ?? (_ => { }));
        services.CheckAtStart(provider => provider.GetRequiredService<IOptions<LutraCacheOptions>>().Value.PrefixIn(provider));
        return services.AddSingleton<IDistributedCache>(provider =>
        {
            var options = provider.GetRequiredService<IOptions<LutraCacheOptions>>().Value;
            return new LutraCache(provider.GetStore(options.Store), options.PrefixIn(provider), options.Consistency, provider.GetTime());
        });
    }

    /// <summary>
    /// Adds a <see cref="HybridCache"/> that is coherent: a change on one replica removes the old value from the memory of all. Call it
    /// instead of <c>AddHybridCache</c>, or beside it: its options apply unless these are set.
    /// </summary>
    public static IServiceCollection AddLutraHybridCache(
        this IServiceCollection services, Action<LutraHybridCacheOptions>? configure = null)
    {
        services.AddOptions<LutraHybridCacheOptions>().Configure(configure ?? (_ => { }))
            .Validate(options => options.MaxStaleness >= TimeSpan.FromSeconds(3), "MaxStaleness must be at least 3 seconds.")
            .Validate(options => IsUpToADay(options.StoreTimeout), "StoreTimeout must be from zero to a day.")
            .Validate(options => IsUpToADay(options.SharedComputationTimeout), "SharedComputationTimeout must be from zero to a day.")
            .Validate(options => options.LocalCacheBytes >= 0, "LocalCacheBytes must not be negative.")
            .Validate(options => options.StoreBytes is null or >= 0, "StoreBytes must not be negative.")
            .PostConfigure<IOptions<MemoryCacheOptions>>((options, memory) => options.OwnLocalCacheBytes ??= memory.Value.SizeLimit)
            .ValidateOnStart();
        services.CheckAtStart(provider => provider.GetRequiredService<IOptions<LutraHybridCacheOptions>>().Value.PrefixIn(provider));
        services.TryAddSingleton(provider => new CacheConnections(provider));
        return services.Replace(ServiceDescriptor.Singleton<HybridCache>(provider =>
        {
            var options = provider.GetRequiredService<IOptions<LutraHybridCacheOptions>>().Value;
            var serializers = new CacheSerializers(provider, options.JsonSerializerOptions, provider.GetStore(options.Store));
            var standard = provider.GetRequiredService<IOptions<HybridCacheOptions>>().Value;
            var connection = provider.GetRequiredService<CacheConnections>().To(options.Store);
            return new LutraHybridCache(connection, options.PrefixIn(provider), options, standard, serializers, provider.GetTime());
        }));

        static bool IsUpToADay(TimeSpan timeout) => timeout >= TimeSpan.Zero && timeout <= TimeSpan.FromDays(1);
    }
}
