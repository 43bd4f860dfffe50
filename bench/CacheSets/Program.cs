// Prints the cache's sets per second, with an absolute or a sliding expiration. bench/cache-sets also builds it in an earlier release.
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using static Lutra.Bench.CacheLoad;

await WithReplicasAsync(services => services.AddLutraCache(), async (replicas, _) =>
{
    IDistributedCache[] caches = [.. replicas.Select(replica => replica.GetRequiredService<IDistributedCache>())];
    var expiration = args is ["sliding"] ? Sliding : Absolute;

    // On busy cores, the JIT takes this long to optimize the code.
    await RateAsync(SetAsync, seconds: 20);
    Console.WriteLine($"{await RateAsync(SetAsync, seconds: 20):0}");

    Task SetAsync(int key) => caches[key % caches.Length].SetAsync($"{key}", Value, expiration);
});
