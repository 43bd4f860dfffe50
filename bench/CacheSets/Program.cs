// For each number of seconds on its input, prints the cache's sets per second, with an absolute or a sliding expiration.
// bench/cache-sets also builds it in an earlier release.
using System.Globalization;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using static Lutra.Bench.CacheLoad;

await WithReplicasAsync(services => services.AddLutraCache(), async (replicas, _) =>
{
    IDistributedCache[] caches = [.. replicas.Select(replica => replica.GetRequiredService<IDistributedCache>())];
    var expiration = args is ["sliding"] ? Sliding : Absolute;

    while (await Console.In.ReadLineAsync() is { } seconds)
        Console.WriteLine($"{await RateAsync(SetAsync, int.Parse(seconds, CultureInfo.InvariantCulture)):0}");

    Task SetAsync(int key) => caches[key % caches.Length].SetAsync($"{key}", Value, expiration);
});
