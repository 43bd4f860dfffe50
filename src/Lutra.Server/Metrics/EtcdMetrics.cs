using System.Globalization;
using Lutra.Node.Model.Reports;
using Lutra.Server.Calls;
using Lutra.Storage.Measures;

namespace Lutra.Server.Metrics;

/// <summary>
/// The node's metrics under etcd's names, for existing dashboards and alerts; only those with the same meaning.
/// docs/reference/metrics.md describes each.
/// </summary>
internal static class EtcdMetrics
{
    // The first bucket above 100 ms, etcd's threshold for a slow apply.
    private static readonly int SlowFrom = DurationHistogram.BoundsSeconds.IndexOf(0.1) + 1;

    /// <param name="standing">Null while the node is in no cluster.</param>
    public static void Write(MetricsText text, NodeReport report, NodeStanding? standing)
    {
        WriteServer(text, report, standing);
        WriteDisk(text, report);
        WriteStore(text, report.State);
        WriteDone(text, report.State?.Done);
        WriteLeases(text, report);
        WriteAlarms(text, report.State);
        WritePeers(text, report, standing is { } own ? Hex(own.Member) : "");
    }

    private static void WriteServer(MetricsText text, NodeReport report, NodeStanding? standing)
    {
        var now = report.Consensus;
        text.Flag(
            "etcd_server_has_leader", "1 if this node has a leader, otherwise 0.", report.LoopAnswered ? now is { HasLeader: true } : null);
        text.Flag(
            "etcd_server_is_leader", "1 if this node is the leader, otherwise 0.",
            report.LoopAnswered ? now?.Role == NodeRole.Leader : null);
        text.Flag(
            "etcd_server_is_learner", "1 if this member is a learner, otherwise 0.", now is null ? null : now.Role == NodeRole.Learner);
        text.One("etcd_server_leader_changes_seen_total", MetricKind.Counter, "Leader changes seen by this node.", report.LeaderChanges);
        text.One(
            "etcd_server_slow_apply_total", MetricKind.Counter, "Batches of committed entries that took longer than 100 ms to apply.",
            report.Apply.Counts.Skip(SlowFrom).Sum());
        text.One("etcd_server_quota_backend_bytes", MetricKind.Gauge, "The storage quota in bytes; absent if there is no quota.", report.QuotaBytes > 0 ? report.QuotaBytes : null);
        text.Family("etcd_server_id", MetricKind.Gauge, "Always 1; the label is the member ID.");
        if (standing is { } own)
            text.Sample(1, "server_id", Hex(own.Member));
        text.Family("etcd_server_version", MetricKind.Gauge, "Always 1; the label is the etcd server version reported to clients.");
        text.Sample(1, "server_version", EtcdVersions.Server);
        text.Family("etcd_cluster_version", MetricKind.Gauge, "Always 1; the label is the etcd cluster version reported to clients.");
        text.Sample(1, "cluster_version", EtcdVersions.Cluster[..EtcdVersions.Cluster.LastIndexOf('.')]);
        text.One("etcd_server_proposals_committed_total", MetricKind.Gauge, "Log entries that are committed.", now?.CommitIndex);
        text.One("etcd_server_proposals_applied_total", MetricKind.Gauge, "Log entries that are applied.", report.State?.AppliedIndex);
        text.One("etcd_server_proposals_pending", MetricKind.Gauge, "Client writes in progress on this node.", report.Writes.Waiting);
        text.One("etcd_server_proposals_failed_total", MetricKind.Counter, "Client writes that failed or whose outcome is unknown.", report.Writes.Failed.Sum(failure => failure.Count));
        text.One("etcd_server_read_indexes_failed_total", MetricKind.Counter, "Linearizable reads that failed.", report.Reads.Failed.Sum(failure => failure.Count));
    }

    private static void WriteDisk(MetricsText text, NodeReport report)
    {
        text.One("etcd_disk_wal_fsync_duration_seconds", "Time to write and sync a batch of log entries.", report.LogSync);
        text.One("etcd_disk_wal_write_bytes_total", MetricKind.Gauge, "Log bytes synced to disk.", report.LogBytesWritten);
        text.One("etcd_disk_backend_commit_duration_seconds", "Time to apply a batch of committed entries.", report.Apply);
        double? sizeBytes = report.State is { Tables: var tables } ? tables.TableBytes + tables.MemtableBytes : null;
        text.One("etcd_mvcc_db_total_size_in_bytes", MetricKind.Gauge, "Total size of tables and memtables.", sizeBytes);
        text.One("etcd_mvcc_db_total_size_in_use_in_bytes", MetricKind.Gauge,
            "Size in use; equals the total size, because no defragmentation is needed.", sizeBytes);
    }

    private static void WriteStore(MetricsText text, StateReport? state)
    {
        text.One("etcd_debugging_mvcc_keys_total", MetricKind.Gauge, "Keys.", state?.Keys);
        text.One("etcd_debugging_mvcc_current_revision", MetricKind.Gauge, "The store's revision.", state?.Revision);
        text.One("etcd_debugging_mvcc_compact_revision", MetricKind.Gauge, "The oldest readable revision, or -1 before the first compaction.", state is null ? null : state.CompactRevision > 0 ? state.CompactRevision : -1);
        text.One("etcd_debugging_mvcc_watcher_total", MetricKind.Gauge, "Watches on this member.", state?.Watches);
        text.One("etcd_debugging_mvcc_slow_watcher_total", MetricKind.Gauge, "Watches that are behind the current revision.", state?.WatchesBehind);
    }

    private static void WriteDone(MetricsText text, OperationCounts? done)
    {
        text.One("etcd_mvcc_put_total", MetricKind.Counter, "Puts applied on this member.", done?.Puts);
        text.One("etcd_mvcc_delete_total", MetricKind.Counter, "Deletes applied on this member.", done?.Deletes);
        text.One("etcd_mvcc_range_total", MetricKind.Counter, "Range requests served by this member.", done?.Ranges);
        text.One("etcd_mvcc_txn_total", MetricKind.Counter,
            "Transactions with several operations applied on this member.", done?.Transactions);
    }

    private static void WriteLeases(MetricsText text, NodeReport report)
    {
        text.One("etcd_debugging_lease_granted_total", MetricKind.Counter, "Leases granted.", report.State?.Done.LeasesGranted);
        text.One("etcd_debugging_lease_revoked_total", MetricKind.Counter, "Leases revoked or expired.", report.State?.Done.LeasesRevoked);
        text.One("etcd_debugging_lease_renewed_total", MetricKind.Counter, "Leases renewed by this member as the leader.", report.LeasesRenewed);
        text.One("etcd_debugging_server_lease_expired_total", MetricKind.Counter, "Leases expired by this member as the leader.", report.LeasesExpired);
    }

    private static void WriteAlarms(MetricsText text, StateReport? state)
    {
        text.Family("etcd_debugging_server_alarms", MetricKind.Gauge, "1 for each active alarm.");
        foreach (var alarm in state?.Alarms ?? [])
            text.Sample(1, "server_id", Hex(alarm.Member), "alarm_type", AlarmKindNames.Of(alarm.Kind));
    }

    private static void WritePeers(MetricsText text, NodeReport report, string own)
    {
        var peers = report.Consensus?.Peers ?? [];
        var links = new MetricSeries<PeerReport>(text, peers, peer => ["Local", own, "Remote", Hex(peer.Member)]);
        var senders = new MetricSeries<PeerReport>(text, peers, peer => ["From", Hex(peer.Member)]);
        var receivers = new MetricSeries<PeerReport>(text, peers, peer => ["To", Hex(peer.Member)]);
        links.Write(
            "etcd_network_active_peers", MetricKind.Gauge, "1 if the peer is connected, otherwise 0.",
            peer => MetricsText.Bit(peer.IsConnected));
        receivers.Write("etcd_network_peer_sent_bytes_total", MetricKind.Counter, "Bytes sent to this peer.", peer => peer.BytesSent);
        senders.Write(
            "etcd_network_peer_received_bytes_total", MetricKind.Counter, "Bytes received from this peer.", peer => peer.BytesReceived);
        receivers.Write(
            "etcd_network_peer_sent_failures_total", MetricKind.Counter,
            "Messages dropped because the peer was not connected or its send queue was full.",
            peer => peer.FramesDropped + peer.FramesUndeliverable);
        receivers.WriteHistograms("etcd_network_peer_round_trip_time_seconds", "Round-trip time to the peer.", peer => peer.RoundTrips);
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
