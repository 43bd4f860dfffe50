using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Bench;

/// <summary>The replicas and the load of the cache benchmarks. It uses only the API of 0.3.0, so that it can measure that too.</summary>
internal static class CacheLoad
{
    private const int Callers = 64;
    private const int Keys = 10_000;

    public static byte[] Value { get; } = RandomNumberGenerator.GetBytes(1024);

    public static DistributedCacheEntryOptions Absolute { get; } = new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(10) };

    public static DistributedCacheEntryOptions Sliding { get; } = new() { SlidingExpiration = TimeSpan.FromMinutes(10) };

    /// <summary>Runs three replicas in this process, and gives them to <paramref name="measure"/> with a temporary folder.</summary>
    public static async Task WithReplicasAsync(Action<IServiceCollection> add, Func<ServiceProvider[], string, Task> measure)
    {
        var folder = Directory.CreateTempSubdirectory("lutra-caches-").FullName;
        string[] peers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
        ServiceProvider[] replicas = [.. peers.Select(Replica)];
        try
        {
            await Task.WhenAll(replicas.Select(replica => replica.GetRequiredService<LutraNode>().WaitUntilReadyAsync()));
            await measure(replicas, folder);
        }
        finally
        {
            await Task.WhenAll(replicas.Select(replica => replica.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }

        ServiceProvider Replica(string address, int at)
        {
            var services = new ServiceCollection()
                .AddLutraNode(node => (node.Label, node.Directory, node.Address, node.Peers) = ($"{at + 1}", folder, address, peers));
            add(services);
            return services.BuildServiceProvider();
        }
    }

    /// <summary>Calls per second. The argument of a call is the number of its key.</summary>
    public static async Task<double> RateAsync(Func<int, Task> call, int seconds)
    {
        var (calls, clock) = (0, Stopwatch.StartNew());
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(async () =>
        {
            while (clock.Elapsed.TotalSeconds < seconds)
                await call(Interlocked.Increment(ref calls) % Keys);
        })));
        return calls / clock.Elapsed.TotalSeconds;
    }
}
