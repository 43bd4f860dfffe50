using Lutra.Extensions.Tests.Support;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Internal;
using static Microsoft.Extensions.Caching.Hybrid.HybridCacheEntryFlags;

namespace Lutra.Extensions.Tests.Caching;

public sealed class HybridCacheDifferentialTests
{
    private static readonly string[] Keys = ["a", "b", "c", "many tags", "large", new('k', 1500), new('k', 2001), " ", "a\nb"];

    [Fact]
    public async Task Random_calls_give_the_results_of_Microsofts_cache()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        foreach (var seed in Search.Rounds(Tier.Pick(3, 100)))
            Assert.Equal(await RunAsync(seed, store: null), await RunAsync(seed, node));
    }

    private static async Task<List<string>> RunAsync(int seed, ILutraClient? store)
    {
        var (random, time, results) = (new Random(seed), new SettableTime(), new List<string>());
        var services = new ServiceCollection().AddSingleton<TimeProvider>(time).AddMemoryCache(memory => memory.Clock = new Clock(time));
        services.AddHybridCache(options =>
        {
            (options.MaximumKeyLength, options.MaximumPayloadBytes) = (2000, 500);
            options.DefaultEntryOptions = new() { Expiration = TimeSpan.FromMinutes(30.5) };
        });
        if (store is not null)
            services.AddSingleton(store).AddLutraHybridCache(HybridCacheTests.Patient($"{seed}/"));
        await using var provider = services.BuildServiceProvider();
        var cache = provider.GetRequiredService<HybridCache>();
        for (var step = 0; step < 300; step++)
        {
            time.Now += TimeSpan.FromMinutes(1);
            try
            {
                results.Add($"{seed}/{step}: {(await CallAsync(cache, random, step))?.Trim()}");
            }
            catch (IOException)
            {
                results.Add($"{seed}/{step} failed");
            }
        }

        return results;
    }

    private static async Task<string?> CallAsync(HybridCache cache, Random random, int step)
    {
        var key = Keys[random.Next(Keys.Length)];
        var value = $"{step}".PadRight(key == "large" ? 1000 : 0);
        string[] tags = [.. Enumerable.Range(random.Next(3), key == "many tags" ? 100 : random.Next(3)).Select(tag => $"{tag}")];
        TimeSpan? expiration = random.Next(2) == 0 ? null : TimeSpan.FromMinutes(random.Next(5, 60) + 0.5);
        var fails = random.Next(5) == 0;
        return random.Next(12) switch
        {
            0 or 1 => await ChangeAsync(cache.SetAsync(key, value, new() { Expiration = expiration }, tags)),
            2 => await ChangeAsync(cache.RemoveAsync(key)),
            3 => await ChangeAsync(cache.RemoveByTagAsync(fails ? "*" : $"{random.Next(4)}")),
            4 => await GetAsync(DisableLocalCacheRead | DisableDistributedCacheRead),
            5 => await GetAsync(DisableUnderlyingData),
            6 => await GetAsync(DisableDistributedCache),
            7 => await GetAsync(DisableLocalCacheWrite | DisableDistributedCacheWrite),
            _ => await GetAsync(None),
        };

        ValueTask<string> GetAsync(HybridCacheEntryFlags flags) => cache.GetOrCreateAsync(
            key, _ => fails ? throw new IOException() : ValueTask.FromResult(value),
            new() { Flags = flags, Expiration = expiration }, tags);

        static async Task<string> ChangeAsync(ValueTask change)
        {
            await change;
            return "changed";
        }
    }

    private sealed class Clock(TimeProvider time) : ISystemClock
    {
        public DateTimeOffset UtcNow => time.GetUtcNow();
    }
}
