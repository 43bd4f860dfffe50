using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>Metrics about following another store. docs/reference/metrics.md describes each.</summary>
internal static class FollowMetrics
{
    public static void Write(MetricsText text, NodeReport report)
    {
        var any = report.Following;
        var copy = any is { Phase: not (FollowPhases.TakenOver or FollowPhases.Refused) } ? any : null;
        Gauge("lutra_follow_read_only", "1 while the cluster follows another store, otherwise 0.", copy is null ? 0 : 1);
        Gauge("lutra_follow_lag_seconds", "This node has everything that the source had this long ago.", copy?.Lag?.TotalSeconds);
        Gauge(
            "lutra_follow_lag_revisions", "The source's newest known revision minus that of this node.",
            copy?.SourceRevision is { } newest ? Math.Max(0, newest - copy.Revision) : null);
        text.Flag(
            "lutra_follow_failing", "1 if this node cannot read the source or apply its changes, otherwise 0.",
            copy is null ? null : copy.Failure is not null || copy.Phase == FollowPhases.Diverged || !copy.Configured);
        text.Flag(
            "lutra_follow_copying", "1 while a snapshot of the source is loaded, otherwise 0.",
            copy is null ? null : copy.Phase == FollowPhases.Copying);
        Gauge("lutra_follow_obstacles", "Obstacles to a takeover; reported by the leader.", copy?.Obstacles.Length);
        Gauge(
            "lutra_follow_equal_timestamp_seconds", "Unix time at which the hashes were last equal, or 0 if never.",
            copy is null ? null : copy.LastEqual?.Time.ToUnixTimeSeconds() ?? 0);
        text.Flag(
            "lutra_follow_keys_differ", "1 if the last comparison found a key that differs, otherwise 0.",
            copy is null ? null : copy.LastComparison?.Outcome == ComparisonOutcomes.KeysDiffer);
        text.Flag("lutra_follow_source_answers", "After a takeover: 1 while the former source responds, otherwise 0.", any?.SourceAnswers);

        void Gauge(string name, string help, double? value) => text.One(name, MetricKind.Gauge, help, value);
    }
}
