using Lutra;
using Lutra.Client;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Clients;
using Lutra.Extensions.Hosting.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers clients of Lutra and etcd servers.</summary>
public static class LutraClientServiceCollectionExtensions
{
    /// <summary>
    /// Adds an <see cref="ILutraClient"/>. Its settings come from the configuration section <paramref name="name"/> and its servers also
    /// from the connection string <paramref name="name"/>; invalid ones stop the host at its start.
    /// </summary>
    /// <param name="configure">Changes the settings after the configuration was read.</param>
    public static IServiceCollection AddLutraClient(this IServiceCollection services, string name, Action<LutraClientSettings>? configure = null) =>
        services.AddSettings(name, serviceKey: null, configure).AddSingleton<ILutraClient>(provider => Create(provider, name));

    /// <summary>
    /// Adds an <see cref="ILutraClient"/> with the service key <paramref name="name"/>, for programs with several stores. See <see
    /// cref="AddLutraClient(IServiceCollection, string, Action{LutraClientSettings})"/>.
    /// </summary>
    public static IServiceCollection AddKeyedLutraClient(this IServiceCollection services, string name, Action<LutraClientSettings>? configure = null) =>
        services.AddSettings(name, serviceKey: name, configure).AddKeyedSingleton<ILutraClient>(name, (provider, _) => Create(provider, name));

    private static IServiceCollection AddSettings(
        this IServiceCollection services, string name, string? serviceKey, Action<LutraClientSettings>? configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        services.AddSingleton<IValidateOptions<LutraClientSettings>>(new ClientSettingsValidation(name));
        var options = services.AddOptions<LutraClientSettings>(name)
            .Configure<IServiceProvider>((settings, provider) => Bind(settings, name, provider.GetService<IConfiguration>()));
        if (configure is not null)
            options.Configure(configure);
        SettingsGuard.AddTo(services);
        services.AddSingleton(
            new RegisteredStore(serviceKey, name, provider => SettingsOf(provider, name).Prefix) { ClientSettings = Read });
        return services.CheckAtStart(provider => CheckSettings(provider, name, serviceKey));

        LutraClientSettings Read(IConfiguration configuration)
        {
            var settings = new LutraClientSettings();
            Bind(settings, name, configuration);
            configure?.Invoke(settings);
            return settings;
        }
    }

    // A test may have replaced the client, as with a node in memory, and then needs no settings for it.
    private static void CheckSettings(IServiceProvider provider, string name, string? serviceKey)
    {
        try
        {
            SettingsOf(provider, name);
        }
        catch (Exception invalid) when (invalid is OptionsValidationException or InvalidOperationException)
        {
            // This throws the same exception again if the client is in use, also behind a decorator.
            provider.GetStore(serviceKey);
        }
    }

    private static LutraClientSettings SettingsOf(IServiceProvider provider, string name) =>
        provider.GetRequiredService<IOptionsMonitor<LutraClientSettings>>().Get(name);

    private static void Bind(LutraClientSettings settings, string name, IConfiguration? configuration)
    {
        if (configuration is null)
            return;
        var section = SettingsSection.OfClient(configuration, name);
        section.Bind(settings, static binder => binder.ErrorOnUnknownConfiguration = true);
        if ((configuration.GetConnectionString(name) ?? section[nameof(settings.Endpoints)]) is { } list)
            settings.Endpoints = list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

        SettingsSection.RefuseBareDays(section, $"Lutra client '{name}'");
    }

    private static ILutraClient Create(IServiceProvider provider, string name)
    {
        var options = SettingsOf(provider, name).ToOptions();
        if (provider.GetService<ILogger<LutraClient>>() is { } logger)
            options = options with { OnFailureReport = logger.Report };
        return provider.WithJson(new LutraClient(options));
    }
}
