using Lutra.Keyspace.Model;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// Makes exactly one cluster out of empty nodes that list each other. They start in any order and may crash or lose their disks, and there
/// is no leader yet who could decide. So the node with the smallest label proposes a cluster, with its id and members, once all report the
/// same list. When every listed node has stored that proposal, the cluster has begun. This class only decides what to store and send next.
/// Loop only.
/// </summary>
/// <remarks>
/// <para>
/// A proposal is durable before it is sent or confirmed. Each has a ballot, which is a number and its proposer, and a node replaces its
/// proposal only by one with a higher ballot. A node that has begun stores no further proposal, and none is made while a listed peer has
/// begun. docs/design/decisions/creating-a-cluster.md shows why these rules allow no second cluster.
/// </para>
/// <para>
/// For example, nodes 1, 2 and 3 list each other. Node 1 proposes with ballot 1 and node 2 stores that, but node 3 loses its disk first,
/// and returns with a new node id. The proposal names the old id, so it can never begin. Node 1 proposes again with ballot 2, which all
/// three store.
/// </para>
/// </remarks>
internal sealed class ClusterCreation(FormationState state, Random random, Action<NodeId, FormationMessage> send)
{
    /// <summary>How long members of an existing cluster get to reach an empty node. They dial at least twice a second.</summary>
    public const int ListenMs = 700;

    // An orchestrator publishes the address of a new replica with a delay.
    private const int AutomaticListenMs = 3000;

    private const int UnidentifiedKeptMs = 5000;

    private PeerView? lastSent;

    /// <summary>Why this node must not create a cluster now although its list is settled, or null.</summary>
    public string? Objection => state.Self switch
    {
        { AutoMembership: true, Join: true } =>
            $"Waiting for an existing cluster, because {state.Self.Names[OptionTable.Join]} forbids creating one.",
        _ when Call is { } call => call,
        _ when ObjectionOfHost is { } objection => objection,
        _ when IsListening => "Waiting for members of an existing cluster to connect before creating a new one.",
        _ => null,
    };

    /// <summary>A call that shows that this node may have lost its directory, in words; or null.</summary>
    public string? Call => IsRequested ? null
        : state.Callers.Values.FirstOrDefault() is { } member ? FormationText.Called(member, state.Self.Names)
        : UnidentifiedCaller is { } host ? FormationText.CalledByUnidentified(host, state.Self.Names)
        : null;

    public string? ObjectionOfHost => state.Self.BaseState == 0 ? state.Self.Objection() : null;

    // Such a call proves nothing, so it counts only while it is repeated, and only where nobody else must agree to a new cluster.
    private string? UnidentifiedCaller =>
        state.UnidentifiedCaller is var (host, atMs) && state.ListenedMs - atMs < UnidentifiedKeptMs && !state.Others.Any() ? host : null;

    private bool IsListening =>
        !IsRequested && state.ListenedMs < (state.Self.AutoMembership ? AutomaticListenMs : state.Self.CanBeCalled ? ListenMs : 0);

    // Restoring a snapshot asks for a new cluster too. An orchestrator, however, may restore into any replica that it finds empty.
    private bool IsRequested => state.Self.CreateCluster || (state.Self.BaseState != 0 && !state.Self.AutoMembership);

    private NodeId Self => state.Self.Node;

    private ResolvedPeers Resolved => state.Resolved;

    private Ballot AcceptedBallot => state.Record is Proposed { ClusterProposal.Ballot: var ballot } ? ballot : default;

    private Ballot HighestAccepted =>
        Resolved.Set.Max(node => state.Peers.TryGetValue(node, out var peer) && peer.PeerView is { } peerView ? peerView.Held : default);

    public PeerView View
    {
        get
        {
            var entries = state.ConfiguredPeers.Select(configured =>
                new PeerViewEntry(configured.Address, configured.Node(state.Self), configured.LabelAt(state.Self)?.Text ?? "")).ToList();
            if (!state.ConfiguredPeers.Exists(configured => configured.IsSelf))
                entries.Add(new PeerViewEntry(state.Self.PeerAddress, Self, state.Self.Label.Text));
            return new PeerView(AcceptedBallot, Resolved.IsSettled, entries);
        }
    }

    /// <summary>Sends this node's view to all peers if it has changed since it was last sent.</summary>
    public void SendView()
    {
        var view = View;
        if (lastSent is { } last && last.Held == view.Held && last.Settled == view.Settled && last.Entries.SequenceEqual(view.Entries))
            return;
        lastSent = view;
        foreach (var node in state.Peers.Keys)
            send(node, view);
    }

    /// <summary>The view may have been lost, so the next <see cref="SendView"/> sends it in any case.</summary>
    public void RepeatView() => lastSent = null;

    /// <summary>The next record to store, or null while this node must wait.</summary>
    public FormationRecord? Next()
    {
        if (state.ConfiguredPeers.Exists(configured => configured.Hello is { HasBegun: true }))
            return null;
        if (state.ConfiguredPeers.Count == 0 && state.Self.Join)
            return null;
        if (!Resolved.IsSettled || Objection is not null)
            return null;
        if (Resolved.Set.Count == 1)
            return new Begun(NewProposal());
        if (BestOffer() is { } offer)
        {
            CoveragePoints.ClusterProposalTaken.Hit();
            return new Proposed(offer);
        }

        return Resolved.First.Node == Self && Resolved.Set.All(node => node == Self || IsReady(node)) ? NextAsProposer() : null;
    }

    /// <summary>Sends this node's proposal to the members that have not accepted it.</summary>
    public void OfferAgain()
    {
        if (state.Record is not Proposed { ClusterProposal: var proposal } || proposal.Ballot.Proposer != Self)
            return;
        foreach (var member in proposal.Configuration.Members)
        {
            if (member.Node is { } node && node != Self && state.Peers.TryGetValue(node, out var peer) && peer.Accepted != proposal.Ballot)
            {
                CoveragePoints.ClusterProposalSentAgain.Hit();
                send(node, new ProposalOffer(proposal));
            }
        }
    }

    private ClusterProposal? BestOffer()
    {
        ClusterProposal? best = null;
        foreach (var (node, peer) in state.Peers)
        {
            if (peer.Offer is { } offer && offer.Ballot.Proposer == node && offer.Ballot > AcceptedBallot && (best is null || offer.Ballot > best.Ballot)
                && Resolved.IsProposalOfThesePeers(offer))
                best = offer;
        }

        return best;
    }

    private FormationRecord? NextAsProposer()
    {
        // A member may have accepted the proposal of a node that lost its folder since. It only accepts a newer one.
        if (state.Record is not Proposed { ClusterProposal: var proposal } || !Resolved.IsProposalOfThesePeers(proposal) || !Resolved.Describes(proposal)
            || HighestAccepted > proposal.Ballot)
        {
            CoveragePoints.ClusterProposalMade.Hit();
            return new Proposed(NewProposal());
        }

        return Resolved.Set.All(node => node == Self || state.Peers[node].Accepted == proposal.Ballot) ? new Begun(proposal) : null;
    }

    private bool IsReady(NodeId node) =>
        state.Peers.TryGetValue(node, out var peer) && peer.Announced is null && peer.PeerView is { } peerView && Resolved.HasSameNodesAs(peerView);

    /// <summary>All resolved peers as voters, with random member ids.</summary>
    private ClusterProposal NewProposal()
    {
        var ballot = new Ballot(1 + Math.Max(AcceptedBallot.Number, HighestAccepted.Number), Self);
        var ids = new SortedSet<ulong>();
        while (ids.Count < Resolved.Nodes.Length)
            ids.Add(Draw());

        // A node without attributes may be of a release that cannot read them.
        var hasAttributes = Resolved.Nodes.All(node => node.Attributes.Length > 0)
            && MemberUrls.FitTogether(Resolved.Nodes.Select(node => node.Attributes));
        var members = Resolved.Nodes.Zip(ids, (node, id) =>
            new Member(new MemberId(id), node.Node, node.Label.Text, node.PeerAddress, node.ClientAddress, MemberRole.Voter)
            {
                Attributes = hasAttributes ? node.Attributes : "",
            });
        // 128 random bits are unique and not 0.
        var cluster = new ClusterId(new UInt128(Draw(), Draw()));
        if (state.Self.BaseState != 0)
            cluster = RevisionClock.Stamp(cluster, state.Self.WallMillis());
        return new ClusterProposal(ballot, cluster, new Configuration(members, []));
    }

    /// <summary>64 random bits that are not all 0.</summary>
    private ulong Draw() => IdentityFile.NewNodeId(random).Value;
}
