using Lutra.Node.Peers.Frames;
using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>A message about creating or joining a cluster, encoded by <see cref="FormationCodec"/>.</summary>
internal closed record FormationMessage;

/// <summary>
/// The sender's view of its peer list: which node answers at each address. Sent to every peer until the sender belongs to a cluster.
/// </summary>
/// <param name="Held">The ballot of the proposal that the sender accepted; number 0: none.</param>
/// <param name="Settled">Every configured node has answered, and there are no conflicts.</param>
/// <param name="Entries">At most <see cref="ClusterProposal.MembersMax"/>.</param>
internal sealed record PeerView(Ballot Held, bool Settled, IReadOnlyList<PeerViewEntry> Entries) : FormationMessage;

/// <summary>One address of a <see cref="PeerView"/>.</summary>
/// <param name="Address">As configured, or the node's own.</param>
/// <param name="Node">The node that answered there, or null.</param>
/// <param name="Label">The id of that node; "" if none answered.</param>
internal sealed record PeerViewEntry(string Address, NodeId? Node, string Label);

/// <summary>The proposer asks the receiver to accept its proposal.</summary>
internal sealed record ProposalOffer(ClusterProposal ClusterProposal) : FormationMessage;

/// <summary>The sender has stored this proposal durably and given up every older one.</summary>
internal sealed record ProposalAccepted(Ballot Ballot) : FormationMessage;

/// <summary>
/// The sender belongs to this cluster. Informs the members of a new cluster, nodes that missed its creation, nodes that were added, and
/// nodes that were removed.
/// </summary>
/// <param name="ClusterProposal">The proposal from which the cluster was created.</param>
/// <param name="At">The log index of the newest configuration that the sender knows to be committed; 0: that of the proposal.</param>
/// <param name="Members">That configuration.</param>
internal sealed record ClusterAnnouncement(ClusterProposal ClusterProposal, LogIndex At, Configuration Members) : FormationMessage
{
    /// <summary>For a cluster whose members have not changed.</summary>
    public ClusterAnnouncement(ClusterProposal proposal)
        : this(proposal, LogIndex.Zero, proposal.Configuration)
    {
    }

    public bool Equals(ClusterAnnouncement? other) => other is not null && ClusterProposal.Equals(other.ClusterProposal) && At == other.At;

    public override int GetHashCode() => HashCode.Combine(ClusterProposal, At);

    public Member? MemberOf(NodeId node) => Members.MemberOf(node);
}

/// <summary>A node without a cluster asks a member to add it.</summary>
/// <param name="KnownAt">The log index of the members that the receiver last announced to it.</param>
internal sealed record JoinRequest(LogIndex KnownAt) : FormationMessage;

/// <summary>Why the node was not added. It may ask again.</summary>
internal sealed record JoinRefused(string Reason) : FormationMessage
{
    public const int ReasonBytesMax = 1024;
}
