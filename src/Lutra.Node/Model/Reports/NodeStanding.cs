namespace Lutra.Node.Model.Reports;

/// <summary>The node's role in its cluster and the leader, as its loop last saw them.</summary>
/// <param name="Cluster">128 random bits, chosen when the cluster was created.</param>
/// <param name="Member">The node's member id; 0: it is not a member.</param>
/// <param name="LeaderMember">The leader's member id; 0: no leader is known.</param>
internal sealed record NodeStanding(UInt128 Cluster, ulong Member, ulong Term, NodeRole Role, ulong LeaderMember)
{
    /// <summary>Since when there is no known leader, on the node's monotonic clock.</summary>
    internal long LeaderlessSinceMillis { get; init; }

    /// <summary>Whether the node has known a leader since it started.</summary>
    internal bool HasHadLeader { get; init; }
}
