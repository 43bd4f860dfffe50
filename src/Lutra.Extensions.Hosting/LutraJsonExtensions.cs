using System.Text.Json;
using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Recipes.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Chooses how the stores of a host map values to JSON.</summary>
public static class LutraJsonExtensions
{
    /// <summary>
    /// Sets the options for the JSON calls, views and caches of all clients and nodes of this host. One that the application wraps or
    /// creates itself gets them when the host starts, if it is a singleton.
    /// </summary>
    /// <inheritdoc cref="JsonExtensions.UseJson" path="/param"/>
    public static IHostApplicationBuilder AddLutraJson(this IHostApplicationBuilder builder, JsonSerializerOptions options)
    {
        var services = builder.Services;
        services.AddSingleton(new JsonContracts(options)).CheckAtStart(provider =>
        {
            // Of the registrations with one key, only the last is in use.
            var stores = services.Where(each => each.ServiceType == typeof(ILutraClient)).Reverse().DistinctBy(each => each.ServiceKey);
            foreach (var store in stores.Where(each => each.Lifetime == ServiceLifetime.Singleton && each.ServiceKey is null or string))
                provider.WithJson(provider.GetStore((string?)store.ServiceKey));
        });
        return builder;
    }
}
