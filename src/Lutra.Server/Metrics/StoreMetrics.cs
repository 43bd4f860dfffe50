using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>Metrics about requests, data and disk. docs/reference/metrics.md describes each.</summary>
internal static class StoreMetrics
{
    public static void Write(MetricsText text, NodeReport report)
    {
        WriteRequests(text, report);
        WriteQueues(text, report);
        WriteState(text, report.State);
        WriteDisk(text, report);
        BackupMetrics.Write(text, report);
        FollowMetrics.Write(text, report);
    }

    private static void WriteRequests(MetricsText text, NodeReport report)
    {
        text.One("lutra_proposals_total", MetricKind.Counter, "Client writes received by this node.", report.Writes.Made);
        text.Family("lutra_proposals_failed_total", MetricKind.Counter, "Client writes that failed or whose outcome is unknown.");
        WriteFailures(text, report.Writes);
        text.One("lutra_proposals_waiting", MetricKind.Gauge, "Client writes in progress on this node.", report.Writes.Waiting);
        text.One("lutra_write_seconds", "Latency of successful client writes on this node.", report.Writes.Took);
        text.One("lutra_reads_total", MetricKind.Counter, "Linearizable reads received by this node.", report.Reads.Made);
        text.Family("lutra_reads_failed_total", MetricKind.Counter, "Linearizable reads that failed.");
        WriteFailures(text, report.Reads);
        text.One("lutra_reads_waiting", MetricKind.Gauge, "Linearizable reads that are not confirmed yet.", report.Reads.Waiting);
        text.One("lutra_read_index_seconds", "Time from requesting a read index until this node has applied it.", report.Reads.Took);
    }

    private static void WriteFailures(MetricsText text, RequestCounts requests)
    {
        foreach (var failure in requests.Failed)
        {
            // The other errors come from the keyspace and never fail a proposal.
            if (failure.Count > 0 || failure.Error is LutraError.Unavailable or LutraError.Overloaded or LutraError.OutcomeUnknown or LutraError.NoSpace)
                text.Sample(failure.Count, "reason", MetricsText.NameOf(failure.Error));
        }
    }

    private static void WriteQueues(MetricsText text, NodeReport report)
    {
        text.Family("lutra_queue_bytes", MetricKind.Gauge, "Bytes queued in the node, waiting for a response, for a log write or to be applied.");
        text.Sample(report.Writes.WaitingBytes, "queue", "writes");
        if (report.State is not { } state)
            return;
        text.Sample(state.Log.WaitingBytes, "queue", "log");
        text.Sample(state.ApplyBacklogBytes, "queue", "apply");
    }

    private static void WriteState(MetricsText text, StateReport? state)
    {
        text.One("lutra_revision", MetricKind.Gauge, "The current revision on this node.", state?.Revision);
        text.One("lutra_compact_revision", MetricKind.Gauge, "The oldest readable revision, or 0 before the first compaction.", state?.CompactRevision);
        text.One("lutra_keys", MetricKind.Gauge, "Keys.", state?.Keys);
        text.One("lutra_leases", MetricKind.Gauge, "Leases.", state?.Leases);
        text.One("lutra_watchers", MetricKind.Gauge, "Watches on this node.", state?.Watches);
        text.One("lutra_watchers_behind", MetricKind.Gauge, "Watches that are behind the current revision.", state?.WatchesBehind);
    }

    private static void WriteDisk(MetricsText text, NodeReport report)
    {
        var (log, tables) = (report.State?.Log, report.State?.Tables);
        text.One("lutra_log_fsync_seconds", "Time to write and sync a batch of log entries.", report.LogSync);
        text.One("lutra_commit_seconds",
            "Time from appending a batch of entries until it is committed; reported by the leader.", report.Commit);
        text.One("lutra_apply_seconds", "Time to apply a batch of committed entries.", report.Apply);
        text.One("lutra_applied_entries_total", MetricKind.Counter, "Log entries applied.", report.AppliedEntries);
        text.One("lutra_log_written_entries_total", MetricKind.Counter, "Log entries synced to disk.", report.LogEntriesWritten);
        text.One("lutra_log_written_bytes_total", MetricKind.Counter, "Log bytes synced to disk.", report.LogBytesWritten);
        text.One("lutra_log_bytes", MetricKind.Gauge, "Size of the log segments in use, including preallocated space.", log?.FileBytes);
        text.One("lutra_log_segments", MetricKind.Gauge, "Log segments in use.", log?.Segments);
        text.One("lutra_log_room_bytes", MetricKind.Gauge, "Preallocated log space that is still free.", log?.RoomBytes);
        text.One("lutra_log_start_index", MetricKind.Gauge, "Index of the last entry removed by log compaction.", report.State?.LogStartIndex);
        text.One("lutra_tables", MetricKind.Gauge, "Number of sorted tables.", tables?.Tables);
        text.One("lutra_tables_bytes", MetricKind.Gauge, "Total size of the table files.", tables?.TableBytes);
        text.One("lutra_history_bytes", MetricKind.Gauge, "Estimated table bytes that a compaction could free.", tables?.HistoryBytes);
        text.One("lutra_disk_free_bytes", MetricKind.Gauge, "Free space on the data disk.", report.Consensus?.DiskFreeBytes);
        text.One(
            "lutra_damaged", MetricKind.Gauge, "1 while the node has corrupt or divergent data, otherwise 0.",
            report.IsDamaged || (report.TableDamage ?? report.LogDamage) is not null ? 1 : 0);
        text.One("lutra_scrubbed_bytes", MetricKind.Gauge, "Table bytes verified in the current scrub pass.", report.State?.ScrubbedBytes);
        text.One(
            "lutra_scrubbed_timestamp_seconds", MetricKind.Gauge, "Unix time of the last completed scrub pass, or 0 if none since startup.",
            report.State is { } state ? state.LastScrub?.ToUnixTimeSeconds() ?? 0 : null);
        text.One(
            "lutra_compared_timestamp_seconds", MetricKind.Gauge, "Unix time of the last data comparison that this node completed as the leader, or 0 if none since startup.",
            report.State is { } own ? own.LastComparison?.ToUnixTimeSeconds() ?? 0 : null);
        text.One("lutra_memtable_bytes", MetricKind.Gauge, "Size of the entries not yet flushed to a table.", tables?.MemtableBytes);
        text.One("lutra_database_bytes", MetricKind.Gauge, "Total size of tables and memtables.", tables is null ? null : tables.TableBytes + tables.MemtableBytes);
    }
}
