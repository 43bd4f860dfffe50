using Lutra.Keyspace.Model;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>The contents of a folder's identity file.</summary>
/// <param name="Node">Random, created at the folder's first start and never reused.</param>
/// <param name="ClusterName">The value of <c>--cluster</c> at the first start.</param>
/// <param name="Boots">How many times the folder was started, this time included. Incremented on disk before the node sends
/// anything.</param>
/// <param name="BaseState">
/// 0 if the node started empty, else a number that identifies the state it was restored from. Nodes that create a cluster together must
/// have the same. For a recovered node it is the cluster id, stamped with the time of the node's first start.
/// </param>
internal sealed record NodeIdentity(
    NodeId Node, Label Label, string ClusterName, ulong Boots, FormationRecord Formation, UInt128 BaseState = default)
{
    /// <summary>The node was restored under the default cluster name, and takes the one with which it creates its cluster.</summary>
    public bool AwaitsClusterName => BaseState != default && Formation is Fresh && ClusterName == OptionTable.Cluster.Default;

    /// <summary>When its restored or recovered cluster began to run, for the <see cref="RevisionClock"/>. Only for a member.</summary>
    public long ClusterStartMillis =>
        RevisionClock.CreatedMillis(IsRecovered ? new ClusterId(BaseState) : ((Begun)Formation).ClusterProposal.Cluster);

    // The stamp leaves the lower half of an id as it is.
    private bool IsRecovered =>
        BaseState != 0 && Formation is Begun begun && (ulong)begun.ClusterProposal.Cluster.Value == (ulong)BaseState;

    /// <summary>
    /// The identity after one more start. A recovered cluster gets its id at once, but may wait long for its first start.
    /// </summary>
    public NodeIdentity Started(long wallMillis) => IsRecovered && Boots == 1
        ? this with { Boots = 2, BaseState = RevisionClock.Stamp(new(BaseState), Math.Max(wallMillis, ClusterStartMillis)).Value }
        : this with { Boots = Boots + 1 };
}
