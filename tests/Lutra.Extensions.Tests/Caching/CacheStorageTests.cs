using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>How an embedded node stores the entries of the caches.</summary>
public sealed class CacheStorageTests : IDisposable
{
    private const int Entries = 300;

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-cache-storage-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("distributed", true)]
    [InlineData("hybrid", true)]
    [InlineData("output", true)]
    [InlineData("without a prefix", false)]
    public async Task Small_entries_are_blobs_that_a_node_without_the_cache_reads(string cache, bool areBlobs)
    {
        var options = new LutraNodeOptions { Directory = folder, MemtableBytes = 64 * 1024, SegmentSizeBytes = 4 * 1024 * 1024 };
        var (value, all) = (new byte[2000], new RangeOperation(KeyRange.All));
        new Random(1).NextBytes(value);
        await using (var node = await LutraNode.StartAsync(options))
        {
            await node.WaitUntilReadyAsync();
            await using var services = new ServiceCollection().AddSingleton<ILutraClient>(node).AddLogging()
                .AddLutraCache(chosen => chosen.Prefix = areBlobs ? chosen.Prefix : "").AddLutraHybridCache().AddLutraOutputCache()
                .BuildServiceProvider();
            // More than three memtables, so that some have been flushed.
            for (var entry = 0; entry < Entries; entry++)
                await SetAsync(services, cache, $"{entry}", value);
        }

        var tables = Directory.GetFiles(folder, "*.table", SearchOption.AllDirectories);
        Assert.NotEmpty(tables);
        Assert.Equal(areBlobs, tables.Any(path => File.ReadAllBytes(path).AsSpan().StartsWith("LutraBlb"u8)));
        await using var restarted = await LutraNode.StartAsync(options);
        await restarted.WaitUntilReadyAsync();
        Assert.Equal(Entries, (await restarted.RangeAsync(all)).KeyValues.Count(stored => stored.Value.Span.EndsWith(value)));
    }

    private static Task SetAsync(ServiceProvider services, string cache, string key, byte[] value) => cache switch
    {
        "hybrid" => services.GetRequiredService<HybridCache>().SetAsync(key, value).AsTask(),
        "output" => services.GetRequiredService<IOutputCacheStore>().SetAsync(key, value, [], TimeSpan.FromHours(1), default).AsTask(),
        _ => services.GetRequiredService<IDistributedCache>().SetAsync(key, value),
    };
}
