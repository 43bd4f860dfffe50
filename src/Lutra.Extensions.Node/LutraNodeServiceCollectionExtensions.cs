using System.Globalization;
using System.Reflection;
using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Configuration;
using Lutra.Extensions.Node;
using Lutra.Node.Model.Options;
using Lutra.Recipes.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a node of the cluster that the replicas of this program form.</summary>
public static class LutraNodeServiceCollectionExtensions
{
    /// <summary>
    /// Adds a <see cref="LutraNode"/>, which is also the <see cref="ILutraClient"/>. It starts when it is first resolved, at the latest
    /// before the other services of the host, and stops after them. Its settings come from the configuration section "Lutra"; invalid ones
    /// stop the host at its start. Another call only changes the settings.
    /// </summary>
    /// <param name="configure">Changes the settings after the configuration was read.</param>
    public static IServiceCollection AddLutraNode(this IServiceCollection services, Action<LutraNodeSettings>? configure = null)
    {
        if (services.All(service => service.ServiceType != typeof(HostedNode)))
        {
            services.AddSingleton<IValidateOptions<LutraNodeSettings>, NodeSettingsValidation>();
            services.AddOptions<LutraNodeSettings>().Configure<IServiceProvider>(Bind);

            // Build-time OpenAPI starts the app, without a replica's settings. That must not open its data or join its cluster.
            if (Assembly.GetEntryAssembly()?.GetName().Name == "GetDocument.Insider")
                services.PostConfigure<LutraNodeSettings>(settings => settings.InMemory = true);
            services.AddSingleton(Create);
            services.AddSingleton(provider => provider.GetRequiredService<HostedNode>().Node);
            services.AddSingleton<ILutraClient>(provider => provider.GetRequiredService<LutraNode>());
            services.AddSingleton(new RegisteredStore(Key: null, SettingsSection.Node, provider => SettingsOf(provider).Prefix));
            SettingsGuard.AddTo(services);
            services.AddSingleton<NodeHooks>();
            services.AddHostedService(provider => provider.GetRequiredService<HostedNode>());
        }

        return configure is null ? services : services.Configure(configure);
    }

    private static LutraNodeSettings SettingsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<LutraNodeSettings>>().Value;

    private static HostedNode Create(IServiceProvider provider)
    {
        try
        {
            // Not part of the validation, because a program reads the settings in order to restore a backup.
            var settings = SettingsOf(provider);
            NewStoreRules.Check(settings, provider.GetService<IHostEnvironment>());
            var hosted = new HostedNode(
                settings, provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance,
                provider.GetService<IHostApplicationLifetime>(), provider.GetTime());
            ApplicationPrefix.Choose(provider.WithJson(hosted.Node), settings.Prefix);
            var hooks = provider.GetRequiredService<NodeHooks>();
            hooks.EnqueueLog = (write, length) => hosted.Node.Lifecycle.LogQueue.Add(write, length);
            hooks.WarningsOf = store => ReferenceEquals(store, hosted.Node) ? hosted.Warnings : [];
            return hosted;
        }
        catch (Exception invalid)
        {
            FailureExit.Register(invalid);
            throw;
        }
    }

    private static void Bind(LutraNodeSettings settings, IServiceProvider provider)
    {
        if (provider.GetService<IConfiguration>() is not { } configuration)
            return;
        var section = SettingsSection.OfNode(configuration, ConvertSize);
        section.Bind(settings, static binder => binder.ErrorOnUnknownConfiguration = true);
        settings.Peers = CommaSeparated(section[nameof(settings.Peers)]) ?? settings.Peers;
        settings.AllowedHosts = CommaSeparated(section[nameof(settings.AllowedHosts)]) ?? settings.AllowedHosts;
        settings.AccessLogPrefixes = CommaSeparated(section[nameof(settings.AccessLogPrefixes)]) ?? settings.AccessLogPrefixes;
        settings.Follow.Endpoints = CommaSeparated(section["Follow:Endpoints"]) ?? settings.Follow.Endpoints;
        settings.Follow.TakeoverAddresses = CommaSeparated(section["Follow:TakeoverAddresses"]) ?? settings.Follow.TakeoverAddresses;
        if (section[nameof(settings.Follow)] is { Length: > 0 })
            throw new InvalidOperationException("Lutra node: Follow is a section, not a value. Set Follow:Endpoints.");
        if (section[nameof(settings.Backup)] is { Length: > 0 })
            throw new InvalidOperationException("Lutra node: Backup is a section, not a value. Set Backup:Destination.");

        // A retention of that many days would let the disk fill up.
        SettingsSection.RefuseBareDays(section, "Lutra node");
    }

    private static string ConvertSize(string key, string value) =>
        key.Contains("Bytes", StringComparison.OrdinalIgnoreCase) && ByteSize.TryParse(value, out var bytes)
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : value;

    private static string[]? CommaSeparated(string? list) =>
        list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
