using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>The quotas of prefixes, and their use.</summary>
internal static class QuotaMetrics
{
    public static void Write(MetricsText text, IReadOnlyList<QuotaUse> uses)
    {
        var prefixes = new MetricSeries<QuotaUse>(text, uses, use => ["prefix", use.Quota.Prefix]);
        prefixes.Write("lutra_prefix_quota_bytes", MetricKind.Gauge, "The quota of a prefix.", use => use.Quota.Bytes);
        prefixes.Write(
            "lutra_prefix_quota_used_bytes", MetricKind.Gauge, "Estimated live bytes under a prefix that has a quota.",
            use => use.UsedBytes);
    }
}
