using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// Which existing cluster a node without one is meant for. Its peer list decides, because a cluster that dials the node or holds a place
/// for its address may mean an earlier machine.
/// </summary>
internal static class IntendedCluster
{
    /// <summary>One cluster; none; or several, of which the node must not guess one.</summary>
    public static ClusterId[] Candidates(FormationState state)
    {
        ConfiguredPeer[] members = [.. state.Others.Where(configured => configured.Hello is { HasBegun: true })];
        if (members.Length == 0)
            return state.Self.CreateCluster ? [] : Distinct(from peer in state.Peers.Values where KnowsList(peer, state) select peer.Hello);

        // An id that differs from the listed one shows that the address was reused. A node that is alone may be waiting to be added too.
        Hello[] listed = [.. members.Where(peer => HasListedId(peer) || HasAddedAsEtcd(peer, state)).Select(peer => peer.Hello!)];
        return Distinct(listed.Where(hello => hello.Stage == FormationStage.Begun)) is { Length: > 0 } found ? found : Distinct(listed);
    }

    // A member with etcd's options keeps its id when it is renamed.
    private static bool HasListedId(ConfiguredPeer configured) =>
        configured.Entry.Label is not { } label || !configured.Hello!.LabelGiven || configured.Hello.Label == label.Text
        || (MemberUrls.Announced(configured.Hello.Attributes) is { } urls && EtcdNames.LabelOf(urls.Name) == label.Text);

    /// <summary>etcd ignores the names in the list of a node whose address was added, and so does a node with its options.</summary>
    private static bool HasAddedAsEtcd(ConfiguredPeer configured, FormationState state) => state.Self.Attributes.Length > 0
        && state.Peers.GetValueOrDefault(configured.Hello!.Node)?.Announced is { } cluster
        && cluster.Members.Members.Any(member => member.Node is null && member.PeerAddress == state.Self.PeerAddress);

    /// <summary>Whether the peer is a member of a cluster that knows all addresses that this node lists.</summary>
    private static bool KnowsList(KnownPeer peer, FormationState state) => peer.Announced is { } cluster && state.Others.All(configured =>
        cluster.Members.Members.Any(member => member.PeerAddress == configured.Address)
        || peer.Hello.Listed.Any(entry => entry.Split('=')[^1] == configured.Address));

    private static ClusterId[] Distinct(IEnumerable<Hello> hellos) =>
        [.. hellos.Select(hello => hello.Cluster).OfType<ClusterId>().Distinct()];
}
