using System.Diagnostics.CodeAnalysis;
using Lutra;
using Lutra.Extensions.Hosting;
using Lutra.Extensions.Hosting.Leaders;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers services that run in one process of a cluster at a time.</summary>
public static class LeaderServiceServiceCollectionExtensions
{
    /// <summary>
    /// Runs <typeparamref name="TService"/> in the process that wins the election <paramref name="name"/>. If that process stops or fails,
    /// another one runs it. Each run has a new instance and its own scope.
    /// </summary>
    /// <param name="name">The election's name, which begins its keys below the application's prefix. The same in all processes.</param>
    /// <exception cref="ArgumentException">The name is empty, or an option is out of range.</exception>
    public static IServiceCollection AddLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
        this IServiceCollection services, string name, Action<LeaderServiceOptions>? configure = null)
        where TService : class, ILeaderService
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = new LeaderServiceOptions();
        configure?.Invoke(options);
        if (options.TimeToLive < TimeSpan.FromSeconds(2) || options.RestartDelay < TimeSpan.Zero)
            throw new ArgumentException($"The leader service '{name}' needs a {nameof(options.TimeToLive)} of at least 2 seconds and a {nameof(options.RestartDelay)} that is not negative.", nameof(configure));
        services.TryAddScoped<TService>();
        services.TryAddSingleton(provider => new LeaderServiceFailures(provider.GetTime()));
        return services.AddSingleton<IHostedService>(provider => new LeaderServiceHost(
            provider, provider.Qualify(options.Store, name), options, static scope => scope.GetRequiredService<TService>(),
            provider.Isolate(provider.GetRequiredService<ILogger<TService>>())));
    }
}
