using Lutra.Node.Model;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Replica.Replication;
using Lutra.Raft;

namespace Lutra.Node.Api.Handlers;

/// <summary>Builds the status and the member list; called by the loop.</summary>
internal static class StatusReport
{
    public static NodeStatus Status(NodeLoop loop, LutraNodeOptions options)
    {
        var formation = loop.Formation;
        var identity = formation.Identity;
        if (loop.Replica is not { } replica)
        {
            return new NodeStatus(
                identity.Label.Text, identity.Node.ToString(), null, options.ClusterName, NodeRole.Waiting, 0, null, null, 0, 0, 0, Revision.None, Revision.None,
                0, LutraVersion.Text, loop.Repair is { } closed ? RepairText(closed) : "waiting for the cluster to be created", formation.Waiting);
        }

        var raft = replica.Raft;
        var leader = raft.Configuration.Members.FirstOrDefault(member => member.Node is not null && member.Node == raft.Leader);
        using var view = replica.Keyspace.Pin();
        return new NodeStatus(
            identity.Label.Text, identity.Node.ToString(), formation.Begun!.Cluster.ToString(), options.ClusterName,
            ReplicaStatus.RoleOf(raft.Role), raft.Term.Value,
            leader?.Label, leader?.ClientAddress, raft.Commit.Value, view.Applied.Index.Value, raft.Last.Index.Value, view.Revision,
            view.CompactRevision, raft.Configuration.Members.Length, LutraVersion.Text,
            loop.Repair is { } repair ? RepairText(repair) : HealthOf(replica), formation.Guard.Waiting)
        {
            MembershipNotReady = replica.AutoMembership?.NotReady,
            IsDiskStalled = replica.Replication.Disk.IsStalled,
            OutOfSpace = !replica.Maintenance.Space.HasRoom,
            FeatureLevel = replica.Keyspace.FeatureLevel,
            Run = $"{formation.Hello.Run:x16}",
            Alarms = replica.Keyspace.Alarms.All,
            Warnings = [.. UnreachableVoters(loop, replica), .. replica.Maintenance.Capacity.Warnings.Select(warning => warning.ToString())],
        };
    }

    public static MemberList Members(NodeLoop loop, LutraNodeOptions options)
    {
        if (loop.Replica is not { } replica)
            return new MemberList("", []);
        return ListOf(replica.Raft.Configuration, loop.Formation.Begun!.Cluster.ToString(), replica.Raft.Leader);
    }

    /// <summary>The members ordered by id; members without one come first.</summary>
    public static MemberList ListOf(Configuration configuration, string cluster, NodeId? leader) =>
        new(cluster, [.. configuration.Members.Where(member => member.Role != MemberRole.Leaving)
            .OrderBy(member => Label.TryParse(member.Label, out _)).ThenBy(member => member.Id).Select(member => new ClusterMember(
            member.Id.ToString(), member.Label, member.PeerAddress, member.ClientAddress, member.Role == MemberRole.Learner, member.Node is not null,
            member.Node is not null && member.Node == leader)
        {
            Promotion = member.Role != MemberRole.Learner ? null : member.AutoPromote ? MemberPromotion.Automatic : MemberPromotion.Manual,
            Replaces = member.Replaces?.ToString(),
            Attributes = member.Attributes,
        })]);

    private static IEnumerable<string> UnreachableVoters(NodeLoop loop, RunningReplica replica) => replica.Raft.Configuration.Members
        .Where(member => member.Role != MemberRole.Learner && member.Node is { } node && node != replica.Raft.Id && !loop.Peers.TrafficOf(node).IsConnected)
        .Select(member => $"Voter {member.Label} at {member.PeerAddress} is unreachable.");

    private static string RepairText(TableRepair repair) => $"{repair.Damage}. {repair.Progress}";

    private static string HealthOf(RunningReplica replica) =>
        replica.Replication.Disk.IsStalled ? "the disk of the log does not respond"
        : replica.Raft.Leader is null ? "no leader is known"
        : (replica.Tables.Damage ?? replica.Log.Damage) is { } damage ? damage.Message
        : replica.Maintenance.Space.Problem is { } trouble ? trouble
        : replica.State.Watchdog.IsStalled ? "committed entries are not being applied"
        : replica.Maintenance.DifferentMembers is { Count: > 0 } different ? $"the data of nodes {string.Join(", ", different)} differs, and no majority agrees on one copy"
        : replica.Keyspace.Alarms.Successor is { } standby ? $"the standby {standby} has frozen this cluster to take over"
        : replica.Keyspace.Alarms.IsCorrupt ? "the alarm CORRUPT is active: writes are refused until it is cleared"
        : replica.Keyspace.Alarms.IsFull ? "the alarm NOSPACE is active: only reads and deletes are accepted until it is cleared"
        : "ok";
}
