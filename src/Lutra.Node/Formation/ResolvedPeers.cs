using System.Collections.Immutable;
using Lutra.Abstractions.Text;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>The node at a configured address.</summary>
internal sealed record ResolvedPeer(NodeId Node, Label Label, string PeerAddress, string ClientAddress, string Attributes);

/// <summary>
/// The nodes that currently answer at the configured addresses, and this node. Nodes compare their lists by these node ids, not by the
/// spelling of addresses.
/// </summary>
internal sealed class ResolvedPeers
{
    public ResolvedPeers(LocalNode self, IReadOnlyList<ConfiguredPeer> configuredPeers)
    {
        var nodes = new SortedDictionary<NodeId, ResolvedPeer>
        {
            [self.Node] = new(self.Node, self.Label, self.PeerAddress, self.ClientAddress, self.Attributes),
        };
        var faults = ImmutableArray.CreateBuilder<string>();
        var idOption = self.Names[OptionTable.Id];
        foreach (var configured in configuredPeers)
        {
            if (configured.LabelAt(self) is { } there && configured.Entry.Label is { } listed && listed != there)
            {
                faults.Add($"{configured.Address} is listed as {listed}, but the node there has {idOption}={there}: "
                    + $"correct the list, or start that node with {idOption}={listed}.");
            }
            if (configured.Hello is { HasBegun: false } other && other.BaseState != self.BaseState)
                faults.Add(FormationText.BaseStateDiffers(self, other, configured.Address));
            if (configured.Hello is { } hello)
                nodes[hello.Node] = new(hello.Node, Label.Parse(hello.Label), hello.PeerAddress, hello.ClientAddress, hello.Attributes);
        }
        Nodes = [.. nodes.Values];
        Set = [.. nodes.Keys];
        foreach (var claims in Nodes.GroupBy(node => node.Label).Where(claims => claims.Count() > 1).OrderBy(claims => claims.Key))
        {
            var claimants = string.Join(" and ", claims.Select(node => $"node {node.Node} at {PrintableText.Of(node.PeerAddress)}"));
            faults.Add($"Two nodes claim id {claims.Key}: {claimants}. Start each with a unique {idOption}.");
        }
        Unanswered = [.. configuredPeers.Where(configured => configured.Node(self) is null)];
        Faults = faults.ToImmutable();
        First = Nodes.MinBy(node => node.Label)!;
    }

    /// <summary>Ordered by node id.</summary>
    public ImmutableArray<ResolvedPeer> Nodes { get; }

    public ImmutableSortedSet<NodeId> Set { get; }

    /// <summary>The addresses without an answer.</summary>
    public ImmutableArray<ConfiguredPeer> Unanswered { get; }

    /// <summary>Conflicts in the list, in words.</summary>
    public ImmutableArray<string> Faults { get; }

    /// <summary>The node with the smallest id. It makes the proposal.</summary>
    public ResolvedPeer First { get; }

    public bool IsSettled => Unanswered.IsEmpty && Faults.IsEmpty;

    /// <summary>Whether a proposal has exactly these nodes with their current ids and addresses.</summary>
    public bool Describes(ClusterProposal proposal) =>
        Set.SetEquals(MembersOf(proposal)) && Nodes.All(node => proposal.MemberOf(node.Node) is { } member
            && (member.Label, member.PeerAddress, member.ClientAddress) == (node.Label.Text, node.PeerAddress, node.ClientAddress));

    /// <summary>Whether a proposal has exactly these nodes and comes from the right proposer.</summary>
    public bool IsProposalOfThesePeers(ClusterProposal proposal) => proposal.Ballot.Proposer == First.Node && Set.SetEquals(MembersOf(proposal));

    /// <summary>Whether another node's list resolved to the same nodes.</summary>
    public bool HasSameNodesAs(PeerView peerView) => peerView.Settled && Set.SetEquals(peerView.Entries.Select(entry => entry.Node!.Value));

    private static IEnumerable<NodeId> MembersOf(ClusterProposal proposal) => proposal.Configuration.Members.Select(member => member.Node!.Value);
}

/// <summary>A configured address and the node that answered there last.</summary>
internal sealed class ConfiguredPeer(PeerEntry entry)
{
    public PeerEntry Entry { get; } = entry;

    public string Address { get; } = entry.Address.ToString();

    /// <summary>The last hello from this address; null if there was none or this node itself answered.</summary>
    public Hello? Hello { get; private set; }

    /// <summary>This node itself answers there.</summary>
    public bool IsSelf { get; private set; }

    /// <summary>Why the last attempt failed; null after an answer.</summary>
    public string? Problem { get; set; }

    public NodeId? Node(LocalNode self) => IsSelf ? self.Node : Hello?.Node;

    public void Answered(Hello hello)
    {
        Hello = hello;
        IsSelf = false;
        Problem = null;
    }

    public void AnsweredByThisNode()
    {
        Hello = null;
        IsSelf = true;
        Problem = null;
    }

    /// <summary>The id of the node there; null before an answer.</summary>
    public Label? LabelAt(LocalNode self) => IsSelf ? self.Label : Hello is null ? null : Label.Parse(Hello.Label);
}
