using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>A node's current role.</summary>
public enum NodeRole
{
    /// <summary>Waits for the other configured nodes to create the cluster.</summary>
    Waiting,

    /// <summary>It votes, and replicates the log of a leader.</summary>
    Follower,

    /// <summary>It has lost its leader, and asks whether it could win an election.</summary>
    PreCandidate,

    /// <summary>It stands in an election.</summary>
    Candidate,

    /// <summary>It orders the writes of the cluster.</summary>
    Leader,

    /// <summary>It replicates the log, but does not vote.</summary>
    Learner,
}

/// <summary>A node's status and its view of the cluster.</summary>
/// <param name="Label">The node's label (<c>--id</c>).</param>
/// <param name="Node">The random id of the node's data folder, in hexadecimal.</param>
/// <param name="Cluster">The random id of the cluster, in hexadecimal; null before it is created.</param>
/// <param name="ClusterName">The name that all members are configured with.</param>
/// <param name="Role">What the node currently does in the cluster.</param>
/// <param name="Term">The number of the latest election that the node knows of.</param>
/// <param name="LeaderLabel">The leader's label; null if unknown.</param>
/// <param name="LeaderAddress">Where clients reach the leader; null if unknown.</param>
/// <param name="CommitIndex">The last entry of the log that the node knows to be committed.</param>
/// <param name="AppliedIndex">The last entry that the node has applied.</param>
/// <param name="LastIndex">The last entry in the node's log.</param>
/// <param name="Revision">The newest revision that the node has applied.</param>
/// <param name="CompactRevision">The oldest revision that can be read; none if nothing was compacted.</param>
/// <param name="Members">The number of members.</param>
/// <param name="Version">The release of the node's program.</param>
/// <param name="Health">"ok", or a description of the problem.</param>
/// <param name="Waiting">What the node waits for, in the role <see cref="NodeRole.Waiting"/> or on an older copy of its data.</param>
public sealed record NodeStatus(
    string Label, string Node, string? Cluster, string ClusterName, NodeRole Role, ulong Term, string? LeaderLabel, string? LeaderAddress,
    ulong CommitIndex, ulong AppliedIndex, ulong LastIndex, Revision Revision, Revision CompactRevision, int Members, string Version,
    string Health, ImmutableArray<string> Waiting)
{
    /// <summary>Why automatic membership holds back the readiness of a node in this process, or null.</summary>
    internal string? MembershipNotReady { get; init; }

    /// <summary>A node in this process is not ready, because a write to its log has been waiting for seconds.</summary>
    internal bool IsDiskStalled { get; init; }

    /// <summary>Null without a quota, and for etcd.</summary>
    internal long? QuotaBytes { get; init; }

    /// <summary>The feature level that the node has applied. Null without a cluster, and over gRPC.</summary>
    internal long? FeatureLevel { get; init; }

    /// <summary>Tells apart two processes that run on copies of one data folder. Null like <see cref="FeatureLevel"/>.</summary>
    internal string? Run { get; init; }

    /// <summary>The disk is full: writes fail, reads work.</summary>
    public bool OutOfSpace { get; init; }

    /// <summary>The manually raised alarms, by kind, then by member.</summary>
    public ImmutableArray<Alarm> Alarms { get; init; } = [];

    /// <summary>
    /// What will cause an outage unless somebody acts: unreachable voters, history that grows without a retention, and limits that are
    /// nearly reached. Only an embedded node reports them here; for servers, run <c>lutra doctor</c>.
    /// </summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    // Without the lists.
    private object Fields => (Label, Node, Cluster, ClusterName, Role, Term, LeaderLabel, LeaderAddress, CommitIndex, AppliedIndex,
        LastIndex, Revision, CompactRevision, Members, Version, Health, MembershipNotReady, IsDiskStalled, OutOfSpace);

    /// <summary>Compares by content.</summary>
    public bool Equals(NodeStatus? other) =>
        other is not null && Fields.Equals(other.Fields) && Content.Same(Waiting, other.Waiting) && Content.Same(Alarms, other.Alarms)
        && Content.Same(Warnings, other.Warnings);

    /// <inheritdoc/>
    public override int GetHashCode() => Fields.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() =>
        $"Node {Label}: {Role} in term {Term} at revision {Revision}, leader {LeaderLabel ?? "unknown"}, health: {Health}, "
        + $"waiting {Content.Show(Waiting)}, alarms {Content.Show(Alarms)}, warnings {Content.Show(Warnings)}";
}

/// <summary>A member of the cluster.</summary>
/// <param name="Id">The member id, in hexadecimal.</param>
/// <param name="Label">The name that the operator gave the node.</param>
/// <param name="PeerAddress">Where the other members reach it, as host:port.</param>
/// <param name="ClientAddress">Where clients reach it, as host:port.</param>
/// <param name="IsLearner">It replicates the log, but does not vote.</param>
/// <param name="HasStarted">False if it was added, and no node has joined as this member yet.</param>
/// <param name="IsLeader">It leads the cluster, as far as the responding node knows.</param>
public sealed record ClusterMember(
    string Id, string Label, string PeerAddress, string ClientAddress, bool IsLearner, bool HasStarted, bool IsLeader)
{
    /// <summary>How a learner becomes a voter; null for voters.</summary>
    public MemberPromotion? Promotion { get; init; }

    /// <summary>The id of the member that is removed when this one becomes a voter; null: none.</summary>
    public string? Replaces { get; init; }

    /// <summary>The name and the URLs that etcd's API shows, if the cluster has recorded them. Only a node's own list has them.</summary>
    internal string Attributes { get; init; } = "";
}

/// <summary>The members of a cluster, as one node knows them.</summary>
/// <param name="Cluster">The cluster's id, in hexadecimal.</param>
/// <param name="Members">Voters and learners.</param>
public sealed record MemberList(string Cluster, ImmutableArray<ClusterMember> Members)
{
    /// <summary>Compares by content.</summary>
    public bool Equals(MemberList? other) => other is not null && Cluster == other.Cluster && Content.Same(Members, other.Members);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Cluster);

    /// <inheritdoc/>
    public override string ToString() => $"Cluster {Cluster}: {Content.Show(Members)}";
}
