using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Configuration;
using Lutra.Extensions.Hosting.Health;
using Lutra.Extensions.Hosting.Leaders;
using Lutra.Extensions.Hosting.StateMachines;
using Lutra.Recipes.Failures;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the health check of a store.</summary>
public static class LutraHealthChecksBuilderExtensions
{
    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Checks that the store answers a linearizable read. It fails while the cluster has no majority, so use it for readiness, not for
    /// liveness: a restart of this program would not help. It is degraded by <see cref="NodeStatus.Warnings"/>, such as an unreachable
    /// voter, by the lasting faults that this program's own node finds in itself, by settings that are refused, by views, watches and
    /// leader services that keep failing, and by a scheduled job that has given up a run.
    /// </summary>
    /// <param name="store">The service key of the <see cref="ILutraClient"/>; null: the one without a key.</param>
    /// <param name="name">The name of the check. Default: "lutra", or <paramref name="store"/>.</param>
    /// <param name="timeout">Default: 3 seconds.</param>
    public static IHealthChecksBuilder AddLutra(
        this IHealthChecksBuilder builder, string? store = null, string? name = null, IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        SettingsGuard.AddTo(builder.Services);
        return builder.Add(new HealthCheckRegistration(
            name ?? store ?? "lutra", services => CheckOf(services, store), failureStatus: null, tags, timeout ?? TimeoutDefault));
    }

    // Settings may have a client of their own, which may be the only one.
    private static LutraHealthCheck CheckOf(IServiceProvider services, string? store)
    {
        var ofSettings = SettingsGuard.ProvidersOf(services.GetService<IConfiguration>()).Select(each => each.Store).Distinct().ToArray();
        var client = store is null && ofSettings is [var first, ..]
            ? services.GetService<ILutraClient>() ?? first
            : services.GetStore(store);
        var warnings = (services.GetService<NodeHooks>()?.WarningsOf(client) ?? [])
            .Concat(services.GetService<LeaderServiceFailures>()?.Warnings(store) ?? [])
            .Concat(ofSettings.Where(other => other != client).SelectMany(other => ClientFailures.Of(other).Current));
        return new(client, warnings, services.GetServices<HostedStateMachine>().Where(machine => machine.Store == store));
    }
}
