using Lutra.Client;
using Lutra.Recipes.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Hosting;

/// <summary>A store of <c>AddLutraClient</c> or <c>AddLutraNode</c>. The application may have wrapped it in a client of its own.</summary>
/// <param name="Key">Its service key.</param>
/// <param name="Section">The section of its settings.</param>
internal sealed record RegisteredStore(string? Key, string Section, Func<IServiceProvider, string?> Prefix)
{
    /// <summary>Reads a client's settings before the host is built. Null for a node.</summary>
    public Func<IConfiguration, LutraClientSettings>? ClientSettings { get; init; }
}

/// <summary>Puts the keys of the services below the application's prefix. It never invents one, because that would move keys.</summary>
internal static class ServicePrefixes
{
    /// <summary>The prefix of a cache or key ring. One that the application has given is used as it is.</summary>
    /// <inheritdoc cref="Qualify" path="/exception"/>
    public static string PrefixOf(this IServiceProvider services, string? store, string? given, string standard) =>
        given ?? services.Qualify(store, standard);

    /// <exception cref="InvalidOperationException">The store is a client that has not chosen its prefix.</exception>
    public static string Qualify(this IServiceProvider services, string? store, string name)
    {
        var client = services.GetStore(store);
        if (ApplicationPrefix.Of(client) is null && client is not IEmbeddedStore)
        {
            var registered = services.GetServices<RegisteredStore>().LastOrDefault(each => each.Key == store);
            if (registered?.Prefix(services) is { } chosen)
                ApplicationPrefix.Choose(client, chosen);
            else if (registered is not null || client is LutraClient)
                throw Unchosen(name, registered?.Section);
        }

        return ApplicationPrefix.Qualify(client, name);
    }

    private static InvalidOperationException Unchosen(string name, string? section)
    {
        var line = section is null ? "Prefix = \"\" in its LutraClientOptions" : $"\"Prefix\": \"\" in the section \"{section}\"";
        return new(
            $"The Lutra client has no Prefix, so '{name}' would be shared with every other application on the store. "
            + $"If this application is already deployed, set {line}, which keeps its keys. A new one sets its own, such as \"shop/\". "
            + "That would abandon the locks, the records of jobs, the cache entries and the key ring outside it: old and new replicas "
            + "would hold the same lock, run each job twice, and reject each other's cookies.");
    }
}
