using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// How a member of a cluster informs nodes that missed its creation, were added, were removed, or know only older members.
/// </summary>
internal sealed class MemberAnnouncements(ClusterMembers members, FormationState state, Action<NodeId, FormationMessage> send)
{
    /// <summary>New members were committed.</summary>
    public void MembersCommitted()
    {
        foreach (var (node, peer) in state.Peers)
        {
            if (IsNeededBy(peer.Hello))
                send(node, members.Committed!);
        }
    }

    /// <summary>Whether a peer lacks important information: it has no cluster, or does not know that it was removed.</summary>
    public bool IsNeededBy(Hello hello) => hello.Stage != FormationStage.Begun
        || (hello.Cluster == members.Cluster && hello.ConfigurationIndex < members.CommittedAt && members.Committed!.MemberOf(hello.Node) is null);

    /// <summary>
    /// Informs members that only know older members. Such a node may look for the leader at an outdated address. Members that hear the
    /// leader catch up within two ticks and need no message. A node that joined at the newest index reports that index without knowing the
    /// members, so it is informed once.
    /// </summary>
    public void InformLaggingMembers()
    {
        foreach (var (node, peer) in state.Peers)
        {
            if (peer.Hello.Stage != FormationStage.Begun || peer.Hello.Cluster != members.Cluster || peer.Hello.ConfigurationIndex > members.CommittedAt
                || peer.InformedAt >= members.CommittedAt)
                continue;
            if (peer.IsBehind)
            {
                CoveragePoints.LaggingMemberInformed.Hit();
                peer.InformedAt = members.CommittedAt;
                send(node, members.Committed!);
            }

            peer.IsBehind = !peer.IsBehind;
        }
    }
}
