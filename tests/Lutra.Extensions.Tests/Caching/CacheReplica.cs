using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lutra.Extensions.Tests.Caching;

/// <summary>The hybrid and the output cache of one process.</summary>
internal sealed class CacheReplica(
    ILutraClient store, Action<LutraHybridCacheOptions>? configure = null, long sizeLimit = 100 << 20, ILoggerProvider? log = null)
    : IAsyncDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ServiceProvider services = new ServiceCollection().AddSingleton(store)
        .AddLogging(logging => logging.AddProvider(log ?? NullLoggerProvider.Instance))
        .AddLutraHybridCache(HybridCacheTests.Patient("hybrid-cache/") + configure)
        .AddOutputCache(options => options.SizeLimit = sizeLimit).AddLutraOutputCache(storeTimeout: Hour).BuildServiceProvider();

    public HybridCache Values => services.GetRequiredService<HybridCache>();

    public IOutputCacheStore Pages => services.GetRequiredService<IOutputCacheStore>();

    public ValueTask<T> GetAsync<T>(string key, T computed) =>
        Values.GetOrCreateAsync(key, _ => ValueTask.FromResult(computed), tags: ["tag"]);

    public ValueTask SetPageAsync(string key, byte[] page) => Pages.SetAsync(key, page, ["tag"], Hour, default);

    public ValueTask DisposeAsync() => services.DisposeAsync();
}
