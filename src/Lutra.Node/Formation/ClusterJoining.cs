using Lutra.Abstractions.Text;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// How a node without a cluster joins an existing one. If an announced cluster has this node as a member, the node belongs to it. Otherwise
/// it waits if a member was added for its address, asks to be added with <c>--join</c>, or stops with an explanation. It stops only after a
/// delay, because the information may be outdated. With automatic membership an empty node keeps asking, and the leader removes its
/// predecessor.
/// </summary>
internal sealed class ClusterJoining(FormationState state)
{
    public const int AskEveryMs = 1000;
    public const int PatienceMs = 2000;

    private long? hopelessSinceMs;
    private long askAtMs;
    private int requestsSent;

    /// <summary>The cluster's last reason to refuse the node.</summary>
    public string? Refusal { get; set; }

    /// <summary>The cluster that this node is meant for. Null also while a listed address may still answer for another one.</summary>
    public ClusterId? Intended => IntendedCluster.Candidates(state) is [var only]
        && (state.ListenedMs >= ClusterCreation.ListenMs || state.Others.All(other => other.Hello is not null || other.Problem is not null))
            ? only
            : null;

    /// <summary>Why this node cannot tell which cluster it is meant for, or null.</summary>
    public string? Ambiguity => IntendedCluster.Candidates(state) is { Length: > 1 } clusters
        ? $"Not joining, because this node is connected with several clusters: {string.Join(", ", clusters)}. "
            + $"List members of only one in {state.Self.Names[OptionTable.Peers]}."
        : null;

    /// <summary>The newest announcement of the intended cluster without this node, and the address it came from.</summary>
    public (ClusterAnnouncement Cluster, string Address)? Found
    {
        get
        {
            (ClusterAnnouncement Cluster, string Address)? newest = null;
            if (IntendedCluster.Candidates(state) is not [var intended])
                return null;
            var sources = state.Self.AutoMembership
                ? state.Peers.Values.Select(peer => ((Hello?)peer.Hello, peer.Hello.PeerAddress))
                : state.ConfiguredPeers.Select(configured => (configured.Hello, configured.Address));
            foreach (var (hello, address) in sources)
            {
                if (hello is not null && state.Peers.TryGetValue(hello.Node, out var peer) && peer.Announced is { } found
                    && hello.Cluster == intended && found.MemberOf(state.Self.Node) is null
                    && (newest is null || found.At > newest.Value.Cluster.At))
                    newest = (found, address);
            }

            return newest;
        }
    }

    /// <summary>The record of an announced cluster that has this node as a member, or null.</summary>
    public Begun? Next()
    {
        foreach (var (node, peer) in state.Peers)
        {
            if (peer.Announced is { } found && found.MemberOf(state.Self.Node) is not null && MayJoin(found.ClusterProposal, node))
            {
                CoveragePoints.JoinedAnnouncedCluster.Hit();
                return new Begun(found.ClusterProposal, found.At);
            }
        }

        return null;
    }

    /// <summary>The reason to stop, or null while joining may succeed.</summary>
    public CannotJoin? Stop(long nowMs)
    {
        if (Found is not var (found, address))
            return null;
        if (JoinsAutomatically || SlotIn(found) is not null || MayAsk(found))
        {
            hopelessSinceMs = null;
            return null;
        }

        hopelessSinceMs ??= nowMs;
        return nowMs - hopelessSinceMs < PatienceMs ? null : new CannotJoin(FormationText.CannotJoin(state.Self, found, address));
    }

    /// <summary>The member to ask now, and the request; null if it is not time.</summary>
    public (NodeId Member, JoinRequest Request)? Ask(long nowMs)
    {
        if (Found is not var (found, _) || nowMs < askAtMs || !MayAsk(found) || Intended is null)
            return null;
        askAtMs = nowMs + AskEveryMs;
        NodeId[] members = [.. state.Peers.Where(peer => peer.Value.Announced?.ClusterProposal.Cluster == found.ClusterProposal.Cluster).Select(peer => peer.Key)];
        var member = members[requestsSent++ % members.Length];
        return (member, new JoinRequest(state.Peers[member].Announced!.At));
    }

    public string WaitingLine(ClusterAnnouncement found, string address)
    {
        var cluster = $"the cluster {found.ClusterProposal.Cluster} at {address}";
        if (SlotIn(found) is { } slot)
            return $"Waiting for the leader of {cluster}, where member {slot.Id} at {state.Self.PeerAddress} is reserved for this node.";
        if (JoinsAutomatically && !MayAsk(found))
        {
            var names = state.Self.Names;
            return NamesakeIn(found) is null
                ? $"Found {cluster}. To join it, {names[OptionTable.Peers]} must include this node "
                    + $"or at least {Roster.RedundantVoters} others."
                : $"Waiting for {cluster} to remove the previous member {state.Self.Label}. That member must be down, "
                    + $"this node must answer at {state.Self.PeerAddress}, "
                    + $"and a majority must be up with its data and with {names[OptionTable.AutoMembership]}.";
        }

        if (!MayAsk(found))
            return $"Found {cluster}, but this node is not a member. Checking again before stopping.";
        return Refusal is { } refusal
            ? $"The request to join {cluster} was refused: {PrintableText.Of(refusal)}"
            : $"Requested to join {cluster}; waiting for the response.";
    }

    // This node accepted a newer proposal, so the older cluster counts only if a member of the newer proposal reports it. That member never
    // accepts the newer one, which therefore cannot be created.
    private bool MayJoin(ClusterProposal found, NodeId from) =>
        state.Record is not Proposed { ClusterProposal: var proposal } || found.Ballot >= proposal.Ballot || proposal.MemberOf(from) is not null;

    private bool JoinsAutomatically => state is { Self.AutoMembership: true, Record: Fresh } && state.Self.BaseState == 0;

    // A restored node cannot join another cluster. The listed nodes create a cluster when all of them are empty, so a cluster grows beyond
    // its list only if that takes several lost disks.
    private bool MayAsk(ClusterAnnouncement found) => NamesakeIn(found) is null && (state.Self.AutoMembership
        ? JoinsAutomatically && (state.ConfiguredPeers.Count >= Roster.RedundantVoters || state.ConfiguredPeers.Exists(configured => configured.IsSelf))
        : state.Self.Join && state.Self.BaseState == 0);

    /// <summary>The member that was added for this node's address.</summary>
    private Member? SlotIn(ClusterAnnouncement found) => state.Self.BaseState != 0 || NamesakeIn(found) is not null ? null
        : found.Members.Members.FirstOrDefault(member => member.Node is null && member.PeerAddress == state.Self.PeerAddress
            && (member.Label.Length == 0 || member.Label == state.Self.Label.Text || !state.Self.LabelGiven));

    /// <summary>Another member with this node's id.</summary>
    private Member? NamesakeIn(ClusterAnnouncement found) => found.Members.Members.FirstOrDefault(member =>
        member.Label == state.Self.Label.Text && (member.Node is not null || member.PeerAddress != state.Self.PeerAddress));
}
