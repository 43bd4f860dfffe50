using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>Gives the providers in a host's configuration the host's options to try their settings on.</summary>
/// <remarks>
/// It does so when it is created. A provider knows nothing of its host, so that is on the event which .NET raises when a host is built.
/// As the first hosted service, it also reaches a host whose provider is added later.
/// </remarks>
internal sealed class SettingsGuard : IHostedService
{
    private static readonly Lazy<IDisposable> Listening = new(() => DiagnosticListener.AllListeners.Subscribe(new HostFinder()));

    /// <param name="registered">Null if the container does not tell.</param>
    private SettingsGuard(IServiceProvider services, IEnumerable<ServiceDescriptor>? registered)
    {
        var (configuration, lifetime) = (services.GetService<IConfiguration>(), services.GetService<IHostApplicationLifetime>());
        if (configuration is null)
            return;
        foreach (var deferred in services.GetServices<DeferredSettings>())
            deferred.ReadFrom(services.GetStore(store: null));
        var logger = services.GetService<ILoggerFactory>()?.CreateLogger("Lutra.Settings");
        if (registered is null)
            logger?.OptionsUnknown();
        var trial = new OptionsTrial(services, registered ?? []);
        GuardAll();

        // A provider can also be added to a running host.
        ChangeToken.OnChange(configuration.GetReloadToken, () =>
        {
            GuardAll();
            foreach (var provider in ProvidersOf(configuration))
                provider.Reconsider();
        });

        void GuardAll()
        {
            foreach (var provider in ProvidersOf(configuration))
                provider.Guard(trial, lifetime, logger);
        }
    }

    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(each => each.ServiceType == typeof(SettingsGuard)))
            return;
        services.AddSingleton(provider => new SettingsGuard(provider, services));
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(provider => provider.GetRequiredService<SettingsGuard>()));
    }

    public static void AddToComingHosts() => _ = Listening.Value;

    public static IEnumerable<LutraConfigurationProvider> ProvidersOf(IConfiguration? configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider => provider switch
        {
            LutraConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => ProvidersOf(chained.Configuration),
            _ => [],
        });

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private sealed class HostFinder : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        private const string Container = "Microsoft.Extensions.DependencyInjection";
        private const string Descriptors = "_descriptors";

        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "Microsoft.Extensions.Hosting")
                value.Subscribe(this, static name => name == "HostBuilt");
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value.Value is IHost { Services: var services }
                && (ProvidersOf(services.GetService<IConfiguration>()).Any() || services.GetService<DeferredSettings>() is not null))
                _ = services.GetService<SettingsGuard>() ?? new SettingsGuard(services, RegistrationsOf(services));
        }

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }

        // A container that is built has no public list of its services.
        [DynamicDependency(Descriptors, $"{Container}.ServiceLookup.CallSiteFactory", Container)]
        [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The field is kept.")]
        private static IEnumerable<ServiceDescriptor>? RegistrationsOf(IServiceProvider services)
        {
            var catalog = services.GetService<IServiceProviderIsService>();
            return catalog?.GetType().GetField(Descriptors, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(catalog)
                as IEnumerable<ServiceDescriptor>;
        }
    }
}
