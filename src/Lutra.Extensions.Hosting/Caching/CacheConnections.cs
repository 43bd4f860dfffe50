using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>The service that gives all caches of a store the same <see cref="CacheConnection"/>. Thread-safe.</summary>
internal sealed class CacheConnections(IServiceProvider services) : IDisposable
{
    private readonly ConcurrentDictionary<ILutraClient, CacheConnection> connections = new();
    private readonly ILogger logger =
        services.Isolate(services.GetService<ILoggerFactory>()?.CreateLogger("Lutra.Cache") ?? NullLogger.Instance);

    /// <inheritdoc cref="StoreLookup.GetStore"/>
    public CacheConnection To(string? store) => connections.GetOrAdd(services.GetStore(store), client => new(client, logger));

    public void Dispose()
    {
        foreach (var connection in connections.Values)
            connection.Dispose();
    }
}
