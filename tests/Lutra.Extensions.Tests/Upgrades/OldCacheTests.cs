using System.Formats.Tar;
using System.IO.Compression;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Lutra.Extensions.Tests.Upgrades;

/// <summary>Cache entries that earlier releases wrote.</summary>
public sealed class OldCacheTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-old-caches-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("0.4.0", true)]
    [InlineData("0.5.0", false)]
    [InlineData("0.6.0", false)]
    [InlineData("0.7.0", false)]
    [InlineData("0.8.0", false)]
    [InlineData("0.9.0", false)]
    [InlineData("0.10.0", false)]
    [InlineData("0.11.0", false)]
    public Task The_entries_of_a_release_are_read(string release, bool areBlobs) => AssertReadAsync(ArchiveOf(release), areBlobs);

    /// <summary>With LUTRA_RECORD=VERSION it keeps the archive as that of a release.</summary>
    [Fact]
    public async Task The_entries_of_this_build_are_read_and_are_not_blobs()
    {
        var archive = Environment.GetEnvironmentVariable("LUTRA_RECORD") is { Length: > 0 } release
            ? ArchiveOf(release)
            : Path.Combine(folder, "caches.tar.gz");
        await RecordedCaches.RecordAsync(Path.Combine(folder, "recorded"), archive);
        await AssertReadAsync(archive, areBlobs: false);
    }

    private static string ArchiveOf(string release) =>
        Path.Combine(Repository.Root(), "tests", "Lutra.Extensions.Tests", "Upgrades", $"caches-{release}.tar.gz");

    private async Task AssertReadAsync(string archive, bool areBlobs)
    {
        var data = Directory.CreateDirectory(Path.Combine(folder, "extracted")).FullName;
        await using (var packed = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(packed, data, overwriteFiles: false);
        var tables = Directory.GetFiles(data, "*.table", SearchOption.AllDirectories);
        Assert.Equal(areBlobs, tables.Any(path => File.ReadAllBytes(path).AsSpan().StartsWith("LutraBlb"u8)));

        await using var node = await LutraNode.StartAsync(RecordedCaches.OptionsOf(data));
        await node.WaitUntilReadyAsync();
        await using var caches = RecordedCaches.CachesOf(node);
        var hybrid = caches.GetRequiredService<HybridCache>();
        byte[] computed = [1];
        for (var entry = 0; entry < RecordedCaches.Entries; entry++)
        {
            Assert.Equal(RecordedCaches.ValueOf(entry), await caches.GetRequiredService<IDistributedCache>().GetAsync($"{entry}"));
            Assert.Equal(RecordedCaches.ValueOf(entry), await GetAsync($"{entry}"));
        }

        Assert.NotNull(await node.GetAsync("hybrid-cache/e/claimed"));
        Assert.Equal(computed, await GetAsync("claimed"));
        await hybrid.RemoveByTagAsync("tag");
        Assert.Equal(computed, await GetAsync("0"));

        ValueTask<byte[]> GetAsync(string key) => hybrid.GetOrCreateAsync(key, _ => ValueTask.FromResult(computed));
    }
}
