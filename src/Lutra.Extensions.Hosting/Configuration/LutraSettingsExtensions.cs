using Lutra;
using Lutra.Client;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds settings from the store that the application has registered.</summary>
public static class LutraSettingsExtensions
{
    /// <summary>
    /// Adds the keys with a prefix to the configuration: <c>shop/Mail/Host</c> becomes <c>Mail:Host</c> for the prefix <c>shop/</c>. After
    /// <c>AddLutraClient</c> it reads them at once, with that client's settings. An embedded node, and any store in a test that sets
    /// <c>Lutra:InMemory</c>, supplies them when the host is built.
    /// </summary>
    /// <param name="options">Default: required settings that follow the store.</param>
    /// <exception cref="InvalidOperationException">No store has been registered yet.</exception>
    /// <exception cref="LutraException">The settings are not optional, and are missing or cannot be read.</exception>
    public static IHostApplicationBuilder AddLutraSettings(
        this IHostApplicationBuilder builder, string prefix, LutraConfigurationOptions? options = null)
    {
        options ??= new LutraConfigurationOptions { ReloadOnChange = true };
        var stores = builder.Services.Where(service => service.ServiceType == typeof(ILutraClient) && !service.IsKeyedService);
        if (!stores.Any())
            throw new InvalidOperationException("AddLutraSettings needs a store. Call AddLutraClient or AddLutraNode before it.");

        var registered = builder.Services.Where(service => service.ServiceType == typeof(RegisteredStore))
            .Select(service => (RegisteredStore)service.ImplementationInstance!).LastOrDefault(store => store.Key is null);
        var isInMemory = bool.TryParse(builder.Configuration[$"{SettingsSection.Node}:InMemory"], out var value) && value;
        if (registered?.ClientSettings is { } settingsOf && !isInMemory)
        {
            var client = settingsOf(builder.Configuration).ToOptions();
            var source = new LutraConfigurationSource(
                log => new LutraClient(client with { OnFailureReport = log }), OwnsStore: true, prefix, options);
            builder.Configuration.Add(source with { AwaitsHost = true });
        }
        else
        {
            var deferred = new DeferredSettings(builder.Configuration, prefix, options);
            builder.Services.AddSingleton(_ => deferred);
            SettingsGuard.AddTo(builder.Services);
            SettingsGuard.AddToComingHosts();
        }

        return builder;
    }
}
