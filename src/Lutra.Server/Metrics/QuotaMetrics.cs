using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>The quotas of prefixes, and their use.</summary>
internal static class QuotaMetrics
{
    public static void Write(MetricsText text, IReadOnlyList<QuotaUse> uses)
    {
        text.Family("lutra_prefix_quota_bytes", MetricKind.Gauge, "The quota of a prefix.");
        foreach (var use in uses)
            text.Sample(use.Quota.Bytes, "prefix", use.Quota.Prefix);
        text.Family("lutra_prefix_quota_used_bytes", MetricKind.Gauge, "Estimated live bytes under a prefix that has a quota.");
        foreach (var use in uses)
            text.Sample(use.UsedBytes, "prefix", use.Quota.Prefix);
    }
}
