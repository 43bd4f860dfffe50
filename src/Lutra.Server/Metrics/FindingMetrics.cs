using Lutra.Protocol.Operators;

namespace Lutra.Server.Metrics;

/// <summary>What the node's own checks have found, so that any finding can raise an alert.</summary>
internal static class FindingMetrics
{
    public static void Write(MetricsText text, IReadOnlyList<Finding> findings)
    {
        text.Family("lutra_findings", MetricKind.Gauge, "The current findings of this node's own checks; 'lutra doctor' explains them.");
        foreach (var ((code, level), count) in findings.CountBy(finding => (finding.Code, finding.Level)))
            text.Sample(count, "code", code, "level", level.ToString().ToLowerInvariant());
    }
}
