using System.Diagnostics;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using static Lutra.Bench.CacheLoad;

namespace Lutra.Bench;

/// <summary>The caches of three embedded replicas in this process, beside one redis-server and Microsoft's HybridCache.</summary>
internal static class CacheBench
{
    private const int Rounds = 3;

    public static async Task<int> RunAsync()
    {
        await WithReplicasAsync(services => services.AddLutraCache().AddLutraHybridCache(), async (replicas, folder) =>
        {
            await CompareWithRedisAsync([.. replicas.Select(replica => replica.GetRequiredService<IDistributedCache>())], folder);
            HybridCache[] hybrid = [.. replicas.Select(replica => replica.GetRequiredService<HybridCache>())];
            await CompareHitsAsync(hybrid[0]);
            await MeasureInvalidationAsync(hybrid);
        });
        return 0;
    }

    private static async Task CompareWithRedisAsync(IDistributedCache[] lutra, string folder)
    {
        var (syncedPort, memoryPort) = (LoopbackPorts.Next(), LoopbackPorts.Next());
        using var syncedServer = Redis(syncedPort, "--appendonly", "yes", "--appendfsync", "always", "--dir", folder);
        using var memoryServer = Redis(memoryPort);
        using RedisCache synced = Connect(syncedPort), memory = Connect(memoryPort);
        (string Name, Func<int, Task> Call)[] rows =
        [
            ("Lutra, sets with an absolute expiration", key => lutra[key % 3].SetAsync($"a{key}", Value, Absolute)),
            ("Lutra, sets with a lease each (sliding)", key => lutra[key % 3].SetAsync($"s{key}", Value, Sliding)),
            ("Redis that syncs every write, sets", key => synced.SetAsync($"a{key}", Value, Absolute)),
            ("Redis in memory, sets", key => memory.SetAsync($"a{key}", Value, Absolute)),
            ("Lutra, linearizable gets", key => lutra[key % 3].GetAsync($"a{key}")),
            ("Redis in memory, gets", key => memory.GetAsync($"a{key}")),
        ];

        // The first round warms up.
        var rates = rows.Select(_ => new List<double>()).ToArray();
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var (at, row) in rows.Index())
                rates[at].Add(await RateAsync(row.Call, seconds: 2));
        }

        foreach (var (at, row) in rows.Index())
            Console.WriteLine($"{row.Name}: {Median(rates[at].Skip(1)):0} a second");

        static LutraProcess Redis(int port, params string[] more) =>
            LutraProcess.Run(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--save", "", .. more]);

        static RedisCache Connect(int port) => new(new RedisCacheOptions { Configuration = $"127.0.0.1:{port},abortConnect=false" });
    }

    private static async Task CompareHitsAsync(HybridCache lutra)
    {
        const int Hits = 2_000_000;
        await using var services = new ServiceCollection().AddHybridCache().Services.BuildServiceProvider();
        var pairs = new List<(double Lutra, double Microsoft)>();
        for (var round = 0; round < 3 * Rounds; round++)
            pairs.Add((await NanosAsync(lutra), await NanosAsync(services.GetRequiredService<HybridCache>())));
        Console.WriteLine($"A hit: Lutra {Median(pairs.Select(pair => pair.Lutra)):0} ns, "
            + $"Microsoft's HybridCache {Median(pairs.Select(pair => pair.Microsoft)):0} ns");

        static async Task<double> NanosAsync(HybridCache cache)
        {
            string[] tags = ["tag"];
            var clock = Stopwatch.StartNew();
            for (var hit = 0; hit < Hits; hit++)
                await cache.GetOrCreateAsync("hot", static _ => new ValueTask<string>("value"), tags: tags);
            return clock.Elapsed.TotalNanoseconds / Hits;
        }
    }

    // From the return of a set until no replica has the old value in memory.
    private static async Task MeasureInvalidationAsync(HybridCache[] replicas)
    {
        var fromMemory = new HybridCacheEntryOptions
        {
            Flags = HybridCacheEntryFlags.DisableDistributedCache | HybridCacheEntryFlags.DisableUnderlyingData,
        };
        var sample = new Sample();
        for (var value = 1; value <= 2000; value++)
        {
            var old = 0;
            foreach (var replica in replicas)
                old = await replica.GetOrCreateAsync("changing", static _ => new ValueTask<int>(-1));
            await replicas[value % replicas.Length].SetAsync("changing", value);
            var clock = Stopwatch.StartNew();
            foreach (var replica in replicas)
            {
                while (await replica.GetOrCreateAsync("changing", static _ => new ValueTask<int>(0), fromMemory) == old)
                    await Task.Yield();
            }

            sample.Add(clock.Elapsed);
        }

        Console.WriteLine($"An old value is gone from all replicas after {sample.Median / 1000:0.00} ms, p99 {sample.P99 / 1000:0.00} ms");
    }

    private static double Median(IEnumerable<double> values) => values.Order().ToArray() is var sorted ? sorted[sorted.Length / 2] : 0;
}
