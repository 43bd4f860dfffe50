using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>Metrics about continuous backup. docs/reference/metrics.md describes each.</summary>
internal static class BackupMetrics
{
    public static void Write(MetricsText text, NodeReport report)
    {
        var backup = report.Backup;
        text.Flag("lutra_backup_enabled", "1 if this node has a backup destination, otherwise 0.", backup is not null);
        text.Flag("lutra_backup_restorable", "1 if this node knows of a restorable point, otherwise 0.", backup?.IsRestorable);
        text.One("lutra_backup_age_seconds", MetricKind.Gauge, "Age of the newest restorable point; without one, the time since the node started.", backup?.Age.TotalSeconds);
        text.Flag(
            "lutra_backup_failing", "1 if the last attempt to use the destination failed, otherwise 0.",
            backup is null ? null : backup.Failure is not null);
        text.One("lutra_backup_uploaded_bytes_total", MetricKind.Counter, "Bytes that this node has uploaded.", backup?.UploadedBytes);
        text.Flag("lutra_backup_writer", "1 if this node writes the backup, otherwise 0.", backup?.IsWriter);
        text.Flag(
            "lutra_backup_settings_differ", "1 if the cluster has other backup settings than this node, otherwise 0.",
            backup?.SettingsDiffer);

        var surveyed = backup is { Oldest: not null } ? backup : null;
        text.One(
            "lutra_backup_oldest_timestamp_seconds", MetricKind.Gauge, "Unix time of the oldest restorable point; reported by the writer.",
            surveyed?.Oldest?.ToUnixTimeSeconds());
        text.One("lutra_backup_gaps", MetricKind.Gauge, "Periods that cannot be restored; reported by the writer.", surveyed?.Gaps.Count);
        text.One(
            "lutra_backup_unacknowledged_gaps", MetricKind.Gauge, "Gaps that have ended and are not acknowledged; reported by the writer.",
            surveyed?.Gaps.Count(gap => gap is { To: not null, IsAcknowledged: false }));
        text.One(
            "lutra_backup_other_timelines", MetricKind.Gauge,
            "Other histories of this cluster in the destination that are not acknowledged; reported by the writer.",
            surveyed?.OtherTimelines.Count);

        var verified = report.BackupVerifyInterval is null ? null : surveyed;
        text.One("lutra_backup_verify_interval_seconds", MetricKind.Gauge, "The interval of the scheduled verification.", report.BackupVerifyInterval?.TotalSeconds);
        text.One(
            "lutra_backup_verified_timestamp_seconds", MetricKind.Gauge,
            "Unix time of the last successful verification, or 0 if none; reported by the writer.",
            verified is null ? null : verified.Verified?.ToUnixTimeSeconds() ?? 0);
        text.Flag(
            "lutra_backup_verify_failed",
            "1 if the last verification found damage that is not acknowledged, otherwise 0; reported by the writer.",
            verified is null ? null : verified.VerifyFailure is not null);
        text.Flag(
            "lutra_backup_verify_interrupted",
            "1 if the last attempt to verify ended without a result, otherwise 0; reported by the writer.",
            verified is null ? null : verified.VerifyInterruption is not null);
    }
}
