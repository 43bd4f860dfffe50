using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Upgrades;

/// <summary>The directory of an embedded node with more than a memtable of cache entries, and a claim.</summary>
internal static class RecordedCaches
{
    public const int Entries = 50;

    /// <summary>About 1 KiB that cannot be compressed.</summary>
    public static byte[] ValueOf(int entry) => [.. Enumerable.Range(0, 30).SelectMany(part => SHA256.HashData([(byte)entry, (byte)part]))];

    public static LutraNodeOptions OptionsOf(string folder) =>
        new() { Directory = folder, MemtableBytes = 64 * 1024, SegmentSizeBytes = 4 * 1024 * 1024 };

    public static ServiceProvider CachesOf(LutraNode node) => new ServiceCollection().AddSingleton<ILutraClient>(node).AddLogging()
        .AddLutraCache().AddLutraHybridCache(options => options.StoreTimeout = TimeSpan.FromMinutes(1)).BuildServiceProvider();

    public static async Task RecordAsync(string folder, string archive)
    {
        await using (var node = await LutraNode.StartAsync(OptionsOf(folder)))
        {
            await node.WaitUntilReadyAsync();
            await using var caches = CachesOf(node);
            var hybrid = caches.GetRequiredService<HybridCache>();
            var century = new HybridCacheEntryOptions { Expiration = TimeSpan.FromDays(36_500) };
            for (var entry = 0; entry < Entries; entry++)
            {
                await caches.GetRequiredService<IDistributedCache>().SetAsync($"{entry}", ValueOf(entry));
                await hybrid.SetAsync($"{entry}", ValueOf(entry), century, tags: ["tag"]);
            }

            var claimed = new TaskCompletionSource();
            _ = hybrid.GetOrCreateAsync("claimed", ComputeForEver, century).AsTask();
            await claimed.Task;

            ValueTask<byte[]> ComputeForEver(CancellationToken _)
            {
                claimed.SetResult();
                return new(new TaskCompletionSource<byte[]>().Task);
            }
        }

        await using var packed = new GZipStream(File.Create(archive), CompressionLevel.SmallestSize);
        await TarFile.CreateFromDirectoryAsync(folder, packed, includeBaseDirectory: false);
    }
}
