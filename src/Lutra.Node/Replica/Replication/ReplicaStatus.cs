using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>Role, term and leader as the Raft core last reported them, in the form in which other threads and clients see them.</summary>
internal sealed class ReplicaStatus(RaftNode raft, ClusterId cluster, NodeClock clock)
{
    private RoleName role;
    private Term term;
    private NodeId? leader;
    private Configuration? members;
    private long leaderlessSinceMillis = clock.NowMillis;
    private LeaderHint? leaderElsewhere;

    // Calls may arrive before the first step of the loop.
    private NodeStanding? standing = new(
        cluster.Value, raft.Configuration.MemberOf(raft.Id)?.Id.Value ?? 0, raft.Term.Value, RoleOf(raft.Role), 0)
    {
        LeaderlessSinceMillis = clock.NowMillis,
    };

    /// <summary>Thread-safe.</summary>
    public NodeStanding? Standing => Volatile.Read(ref standing);

    /// <summary>
    /// The leader of this term, if it is another node and known. A term has one leader at most, so a node that is cut off from it still
    /// names the right one. Thread-safe.
    /// </summary>
    public LeaderHint? LeaderElsewhere => Volatile.Read(ref leaderElsewhere);

    /// <summary>Takes over the current state of the core and returns what changed since the last call. Loop only.</summary>
    public StatusChange Update()
    {
        if (raft.Role == role && raft.Term == term && raft.Leader == leader && ReferenceEquals(raft.Configuration, members))
            return default;
        if (raft.Leader is not null || raft.Term != term)
            Volatile.Write(ref leaderElsewhere, raft.Leader is { } other && other != raft.Id ? HintOf(other) : null);
        var change = new StatusChange(
            LostLeadershipOf: role == RoleName.Leader && (raft.Role != RoleName.Leader || raft.Term != term) ? term : null,
            IsOtherLeaderOrTerm: raft.Leader != leader || raft.Term != term,
            LostLeader: raft.Leader is null ? leader : null);
        if (leader is null != raft.Leader is null)
            leaderlessSinceMillis = clock.NowMillis;
        (role, term, leader, members) = (raft.Role, raft.Term, raft.Leader, raft.Configuration);
        Volatile.Write(ref standing, new NodeStanding(cluster.Value, MemberOf(raft.Id), term.Value, RoleOf(role), MemberOf(leader))
        {
            LeaderlessSinceMillis = leaderlessSinceMillis,
            HasHadLeader = leader is not null || standing is { HasHadLeader: true },
        });
        return change;
    }

    public static NodeRole RoleOf(RoleName role) => role switch
    {
        RoleName.Follower => NodeRole.Follower,
        RoleName.PreCandidate => NodeRole.PreCandidate,
        RoleName.Candidate => NodeRole.Candidate,
        RoleName.Leader => NodeRole.Leader,
        RoleName.Learner => NodeRole.Learner,
        _ => throw new System.Diagnostics.UnreachableException($"Unexpected value: {role}"),
    };

    private ulong MemberOf(NodeId? node) => node is { } known ? raft.Configuration.MemberOf(known)?.Id.Value ?? 0 : 0;

    private LeaderHint? HintOf(NodeId node) =>
        raft.Configuration.MemberOf(node) is { } member ? new LeaderHint(member.Label, member.ClientAddress) : null;
}

/// <param name="LostLeadershipOf">The term in which this node led until now, or null.</param>
/// <param name="LostLeader">The node that led until now, if no leader is known any more.</param>
internal readonly record struct StatusChange(Term? LostLeadershipOf, bool IsOtherLeaderOrTerm, NodeId? LostLeader);
