using System.Text;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Hosting;

/// <summary>Finds the store that a service was asked to use.</summary>
internal static class StoreLookup
{
    /// <param name="store">The service key of an <see cref="ILutraClient"/>; null: the one without a key.</param>
    public static ILutraClient GetStore(this IServiceProvider services, string? store) =>
        store is null ? services.GetRequiredService<ILutraClient>() : services.GetRequiredKeyedService<ILutraClient>(store);

    /// <summary>The store of a cache. An embedded one is told that the values under the prefix are not listed.</summary>
    public static ILutraClient GetCacheStore(this IServiceProvider services, string? store, string prefix)
    {
        var found = services.GetStore(store);
        // Without a prefix, the cache's keys cannot be told from others.
        if (found is IEmbeddedStore embedded && !string.IsNullOrEmpty(prefix))
            embedded.ExpectNoLists(Encoding.UTF8.GetBytes(prefix));
        return found;
    }

    public static TimeProvider GetTime(this IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;
}
