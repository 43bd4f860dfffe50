using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// Whether a node belongs to a cluster, as stored on disk. Only moves forward: fresh, proposals with rising ballots, begun.
/// </summary>
internal closed record FormationRecord;

/// <summary>No cluster and no accepted proposal.</summary>
internal sealed record Fresh : FormationRecord
{
    public static readonly Fresh Record = new();
}

/// <summary>
/// Accepted a proposal whose cluster may not exist yet. Older proposals are given up for good: an announcement of an older cluster counts
/// only if it comes from a member of this proposal, which then never accepts this one.
/// </summary>
internal sealed record Proposed(ClusterProposal ClusterProposal) : FormationRecord;

/// <summary>Member of a cluster.</summary>
/// <param name="ClusterProposal">The proposal from which the cluster was created: the configuration before the first log entry.</param>
/// <param name="JoinedAt">
/// The log index at which this node learned that it is a member; configurations up to it say nothing about it. 0 for a founding member.
/// </param>
/// <param name="DiscardsData">The node gave up its own cluster, whose data must be deleted before anything is opened.</param>
internal sealed record Begun(ClusterProposal ClusterProposal, LogIndex JoinedAt = default, bool DiscardsData = false) : FormationRecord;
