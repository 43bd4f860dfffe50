using Lutra.Node.Model.Reports;

namespace Lutra.Server.Metrics;

/// <summary>Metrics about leader, term, log and peers. docs/reference/metrics.md describes each.</summary>
internal static class ConsensusMetrics
{
    public static void Write(MetricsText text, NodeReport report)
    {
        var now = report.Consensus;
        text.Family("lutra_info", MetricKind.Gauge, "Always 1; the labels identify the node and its version.");
        text.Sample(1, "node", report.Label, "cluster", report.ClusterName, "version", report.Version);
        text.Flag(
            "lutra_loop_up", "1 if the node's event loop responded to the scrape in time; 0 if it is stalled and its metrics are missing.",
            report.LoopAnswered);
        text.Family("lutra_role", MetricKind.Gauge, "1 for the role that the node has now, 0 for the others.");
        if (report.LoopAnswered)
        {
            foreach (var role in Enum.GetValues<NodeRole>())
                text.Sample(MetricsText.Bit((now?.Role ?? NodeRole.Waiting) == role), "role", MetricsText.NameOf(role));
        }

        text.Flag(
            "lutra_is_leader", "1 if this node is the leader, otherwise 0.", report.LoopAnswered ? now?.Role == NodeRole.Leader : null);
        text.Flag("lutra_has_leader", "1 if this node has a leader, otherwise 0.", report.LoopAnswered ? now is { HasLeader: true } : null);
        text.One("lutra_term", MetricKind.Gauge, "The Raft term.", now?.Term);
        text.One("lutra_elections_total", MetricKind.Counter, "Elections started by this node.", now?.Campaigns);
        text.One("lutra_leader_changes_total", MetricKind.Counter, "Leader changes seen by this node.", report.LeaderChanges);
        text.One("lutra_commit_index", MetricKind.Gauge, "Index of the last committed log entry.", now?.CommitIndex);
        text.One("lutra_applied_index", MetricKind.Gauge, "Index of the last applied log entry.", report.State?.AppliedIndex);
        text.One(
            "lutra_apply_lag_entries", MetricKind.Gauge, "Committed entries that this node has not applied.",
            now is not null && report.State is { } state ? Math.Max(0, (long)now.CommitIndex - (long)state.AppliedIndex) : null);
        text.One(
            "lutra_apply_stalled_seconds", MetricKind.Gauge, "Time for which committed entries have waited without progress.",
            now?.ApplyStalledFor.TotalSeconds);
        text.One(
            "lutra_thread_pool_delay_seconds", MetricKind.Gauge, "Time that requests wait for a thread, by which lease expiry is postponed.",
            now?.RequestDelay.TotalSeconds);
        text.One("lutra_log_last_index", MetricKind.Gauge,
            "Index of the last log entry, including entries not yet synced.", now?.LastIndex);
        text.One("lutra_log_durable_index", MetricKind.Gauge, "Index of the last log entry synced to disk.", now?.DurableIndex);
        text.Family("lutra_members", MetricKind.Gauge, "Members of the cluster, voters and learners.");
        if (now is not null)
        {
            text.Sample(now.Voters, "kind", "voter");
            text.Sample(now.Learners, "kind", "learner");
        }

        text.Flag("lutra_out_of_space", "1 if the disk is full or the quota is reached, otherwise 0.", now?.OutOfSpace);
        text.Flag("lutra_quota_reached", "1 if the store has reached its quota, otherwise 0.", now?.IsQuotaReached);
        WritePeers(text, now);
        text.Family("lutra_member_slow", MetricKind.Gauge, "1 if the member is much slower than the others for this cause, otherwise 0.");
        foreach (var name in now?.Peers.Select(peer => peer.Label).Prepend(report.Label).Distinct() ?? [])
        {
            foreach (var cause in SlowMember.Causes)
                text.Sample(now!.SlowMembers.Any(slow => slow.Name == name && slow.Cause == cause) ? 1 : 0, "member", name, "cause", cause);
        }
    }

    private static void WritePeers(MetricsText text, ConsensusReport? now)
    {
        var peers = new MetricSeries<PeerReport>(text, now?.Peers ?? [], peer => ["peer", peer.Label]);
        peers.Write(
            "lutra_peer_connected", MetricKind.Gauge, "1 if the peer is connected, otherwise 0.",
            peer => MetricsText.Bit(peer.IsConnected));
        peers.WriteHistograms("lutra_peer_round_trip_seconds", "Round-trip time to the peer.", peer => peer.RoundTrips);
        peers.Write("lutra_peer_sent_bytes_total", MetricKind.Counter, "Bytes sent to the peer.", peer => peer.BytesSent);
        peers.Write("lutra_peer_received_bytes_total", MetricKind.Counter, "Bytes received from the peer.", peer => peer.BytesReceived);
        peers.Write("lutra_peer_queue_bytes", MetricKind.Gauge, "Bytes queued for the peer.", peer => peer.BytesQueued);
        peers.Write(
            "lutra_peer_dropped_frames_total", MetricKind.Counter, "Messages dropped because the peer's send queue was full.",
            peer => peer.FramesDropped);
        peers.Write(
            "lutra_peer_lag_entries", MetricKind.Gauge, "Log entries that the peer has not acknowledged; reported by the leader.",
            peer => peer.LagEntries);
        peers.Write(
            "lutra_peer_snapshot_remaining_bytes", MetricKind.Gauge, "Bytes of a snapshot that the peer has yet to receive.",
            peer => peer.Transfer is { } transfer ? transfer.TotalBytes - transfer.ReceivedBytes : 0);
        peers.Write(
            "lutra_peer_snapshot_stalled_seconds", MetricKind.Gauge, "Time since the peer last acknowledged a part of its snapshot.",
            peer => peer.Transfer?.StalledFor.TotalSeconds ?? 0);
        text.One(
            "lutra_peer_handshakes_rejected_total", MetricKind.Counter, "Peer connections refused during the handshake.",
            now?.HandshakesRejected);
        text.One("lutra_peer_malformed_frames_total", MetricKind.Counter, "Peer connections closed because of a malformed frame.", now?.MalformedFrames);
    }
}
