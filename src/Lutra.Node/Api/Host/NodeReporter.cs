using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Replica.Replication;
using Lutra.Raft;

namespace Lutra.Node.Api.Host;

/// <summary>Collects the metrics of a node.</summary>
internal static class NodeReporter
{
    /// <summary>Thread-safe; adds what the loop has answered.</summary>
    public static NodeReport Report(NodeHost host, NodeLoop loop, bool loopAnswered, ConsensusReport? consensus)
    {
        var measures = loop.Metrics;
        var following = host.Following.Report(isForRoot: false);
        return new NodeReport(
            loop.Formation.Identity.Label.Text, host.Options.ClusterName, LutraVersion.Text, loopAnswered, consensus,
            loop.Replica is { } replica ? State(replica) : null, host.Writes.Counts, host.Reads.Counts, measures.Log.Sync.Read(), measures.Log.Entries.Value,
            measures.Log.Bytes.Value, measures.Commit.Read(), measures.Apply.Read(), measures.AppliedEntries.Value, measures.LeaderChanges.Value)
        {
            QuotaBytes = host.Options.QuotaBytes,
            IsPeerAddressExposed = PeerSecurity.IsExposed(host.Options),

            // The backup of a standby also lacks what the standby lacks.
            Backup = host.Backup?.Status is { } backup ? backup with { Age = backup.Age + (following?.Lag ?? TimeSpan.Zero) } : null,
            BackupVerifyInterval = host.Options.Backup?.VerifyInterval,
            Following = following,
            Refusals = loop.Formation.Guard.Refusals,
            IsDamaged = loop.Repair is not null,
            TableDamage = loop.Replica?.Tables.Damage?.Message,
            LogDamage = loop.Replica?.Log.Damage?.Message,
            LeasesRenewed = measures.LeasesRenewed.Value,
            LeasesExpired = measures.LeasesExpired.Value,
        };
    }

    /// <summary>Loop only; null before there is a cluster.</summary>
    public static ConsensusReport? Consensus(NodeLoop loop, LutraNodeOptions options)
    {
        if (loop.Replica is not { } replica)
            return null;
        var raft = replica.Raft;
        var configuration = raft.Configuration;
        var counters = loop.Peers.Counters;
        var matched = raft.Role == RoleName.Leader ? raft.Status.Followers.ToDictionary(follower => follower.Node, follower => follower.Matched) : [];
        var peers = ImmutableArray.CreateBuilder<PeerReport>();
        foreach (var member in configuration.Members)
        {
            if (member.Node is not { } node || node == raft.Id)
                continue;
            var traffic = loop.Peers.TrafficOf(node);
            long? lag = matched.TryGetValue(node, out var held) ? (long)(raft.Last.Index.Value - held.Value) : null;
            peers.Add(new PeerReport(
                member.Label, traffic.IsConnected, traffic.RoundTrips, traffic.SentBytes, traffic.ReceivedBytes, traffic.QueuedBytes, traffic.DroppedFrames, lag)
            {
                Member = member.Id.Value,
                DialFailure = loop.Peers.DialFailureOf(node),
                ConfiguredAddress = loop.Peers.HelloOf(node)?.ConfiguredAddress,
                FramesUndeliverable = traffic.UndeliverableFrames,
                BehindFor = replica.Replication.LagOf(node),
                Transfer = traffic.IsConnected ? replica.Replication.TransferTo(node) : null,
            });
        }

        return new ConsensusReport(
            ReplicaStatus.RoleOf(raft.Role), raft.Leader is not null, raft.Term.Value, raft.Campaigns,
            raft.Commit.Value, raft.Last.Index.Value,
            raft.Durable.Value, configuration.Voters.Count, configuration.Members.Count(member => member.Role == MemberRole.Learner), !replica.Maintenance.Space.HasRoom,
            counters.RejectedHandshakes, counters.MalformedFrames, peers.DrainToImmutable())
        {
            IsQuotaReached = replica.Maintenance.Space.IsQuotaReached,
            DiskFreeBytes = replica.Maintenance.Space.DiskFreeBytes,
            IsDiskFull = !replica.Maintenance.Space.HasDiskRoom,
            DifferentMembers = [.. replica.Maintenance.DifferentMembers],
            SlowMembers = [.. replica.Latency.SlowMembers],
            RecentElections = replica.Elections.Count,
            DiskStalledFor = replica.Replication.Disk is { IsStalled: true } disk ? TimeSpan.FromMilliseconds(disk.WaitMillis) : null,
            ApplyStalledFor = replica.State.Watchdog.StalledFor,
            PeakApplyDelay = replica.State.PeakApplyDelay,
            PacedExpiries = replica.State.Leases.PacedExpiries,
            RequestDelay = replica.State.RequestDelay,
            Warnings = replica.Maintenance.Capacity.Warnings,
        };
    }

    private static OperationCounts Counts(KeyspaceMeasures done) => new(
        done.Puts.Value, done.Deletes.Value, done.Ranges.Value, done.Transactions.Value, done.LeasesGranted.Value, done.LeasesRevoked.Value);

    private static StateReport State(RunningReplica replica)
    {
        var keyspace = replica.Keyspace;
        var (keys, leases) = keyspace.Counts;
        return new StateReport(
            keyspace.Applied.Index.Value, keyspace.Revision.Value, keyspace.CompactRevision.Value, keys, leases, replica.Watches.Count,
            replica.Watches.Behind, replica.State.BacklogBytes, replica.Log.Start.Index.Value, replica.Log.Sizes, replica.Tables.Sizes)
        {
            Done = Counts(keyspace.Measures),
            Alarms = keyspace.Alarms.All,
            LastScrub = replica.Maintenance.LastScrub,
            LastComparison = replica.Maintenance.LastComparison,
            ScrubbedBytes = replica.Maintenance.ScrubbedBytes,
        };
    }
}
