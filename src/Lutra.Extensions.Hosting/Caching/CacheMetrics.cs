using System.Diagnostics.Metrics;

namespace Lutra.Extensions.Hosting.Caching;

/// <summary>The instruments of one cache, which docs/dotnet/caches.md lists.</summary>
internal sealed class CacheMetrics : IDisposable
{
    private readonly Meter meter = new("Lutra.Cache");
    private readonly KeyValuePair<string, object?> cache;
    private readonly Counter<long> hits;
    private readonly Counter<long> misses;

    public CacheMetrics(string prefix, CacheBudget budget)
    {
        cache = new("lutra.cache.prefix", prefix);
        hits = meter.CreateCounter<long>("lutra.cache.hits", "{lookup}", "Lookups that found a value.");
        misses = meter.CreateCounter<long>("lutra.cache.misses", "{lookup}", "Lookups that found no value.");
        meter.CreateObservableGauge(
            "lutra.cache.size", () => new Measurement<long>(budget.Observe(), cache), "By", "Size in the store, with history.");
        meter.CreateObservableGauge(
            "lutra.cache.limit", () => new Measurement<long>(budget.LimitBytes, cache), "By", "The limit of that size.");
    }

    public void Hit()
    {
        if (hits.Enabled)
            hits.Add(1, cache);
    }

    public void Miss() => misses.Add(1, cache);

    public void Dispose() => meter.Dispose();
}
