using Lutra.Storage.Tables.Reading;

namespace Lutra.Server.Metrics;

internal static class BlockCacheMetrics
{
    public static void Write(MetricsText text, BlockCache? cache)
    {
        text.One("lutra_block_cache_bytes", MetricKind.Gauge, "Memory that the block cache uses.", cache?.UsedBytes);
        text.One("lutra_block_cache_capacity_bytes", MetricKind.Gauge, "Memory that the block cache may use.", cache?.CapacityBytes);
        text.One("lutra_block_cache_misses_total", MetricKind.Counter, "Blocks that were not found in the cache.", cache?.Misses.Value);
        text.One("lutra_block_cache_refusals_total", MetricKind.Counter, "Blocks for which the cache had no room.", cache?.Refusals.Value);
    }
}
