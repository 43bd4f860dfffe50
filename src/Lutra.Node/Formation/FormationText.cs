using System.Collections.Immutable;
using Lutra.Abstractions.Text;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Frames;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>What users read about creating and joining a cluster: what a node waits for, and why it cannot go on.</summary>
internal static class FormationText
{
    /// <summary>What a node waits for before its cluster can be created, one line each.</summary>
    public static ImmutableArray<string> WaitingLines(FormationState state)
    {
        var (self, view, configuredPeers, peers) = (state.Self, state.Resolved, state.ConfiguredPeers, state.Peers);
        var peersOption = self.Names[OptionTable.Peers];
        if (configuredPeers.Count == 0 && self.Join)
        {
            return
            [
                $"Waiting to be added to a cluster: run 'lutra member add {self.PeerAddress}', "
                + $"or list the cluster's nodes in {peersOption}.",
            ];
        }

        var lines = ImmutableArray.CreateBuilder<string>();
        foreach (var configured in view.Unanswered)
            lines.Add($"Waiting for {configured.Entry}: it has not responded{(configured.Problem is null ? "" : $" ({PrintableText.Of(configured.Problem)})")}.");
        foreach (var configured in configuredPeers.Where(configured => configured.Hello is { HasBegun: true }))
            lines.Add($"Waiting for {configured.Address}: node {configured.Hello!.Label} there belongs to an existing cluster ({configured.Hello.Cluster}).");
        lines.AddRange(view.Faults);
        foreach (var node in view.Nodes.Where(node => node.Node != self.Node))
        {
            if (WaitingLine(state, node) is { } line)
                lines.Add(line);
        }
        foreach (var (node, peer) in peers)
        {
            // A listed node may have connected before this node reached its address.
            if (view.Set.Contains(node) || configuredPeers.Any(configured => configured.Hello is null && configured.Address == peer.Hello.PeerAddress))
                continue;
            if (peer.Announced is null && peer.PeerView?.Entries.Any(entry => entry.Node == self.Node) == true)
            {
                lines.Add($"Ignoring node {peer.Hello.Label} at {PrintableText.Of(peer.Hello.PeerAddress)}: "
                    + $"it lists this node, but is not in this node's {peersOption}.");
            }
        }
        if (lines.Count == 0)
            lines.Add(view.First.Node == self.Node
                ? $"All listed nodes are connected; waiting for each to store the initial membership{Missing(state)}."
                : $"All listed nodes are connected; waiting for {view.First.Label} at {PrintableText.Of(view.First.PeerAddress)}, which has the smallest id, to create the cluster.");
        return lines.ToImmutable();
    }

    private static string? WaitingLine(FormationState state, ResolvedPeer node)
    {
        var view = state.Resolved;
        var name = $"{node.Label} at {PrintableText.Of(node.PeerAddress)}";
        if (!state.Peers.TryGetValue(node.Node, out var peer))
        {
            var trouble = state.ConfiguredPeers.FirstOrDefault(configured => configured.Hello?.Node == node.Node)?.Problem;
            return $"Waiting for {name}: the connection was lost{(trouble is null ? "" : $" ({PrintableText.Of(trouble)})")}.";
        }
        if (peer.PeerView is not { } peerView)
            return peer.Announced is null ? $"Waiting for {name} to send its peer list." : null;
        var waitsFor = peerView.Entries.Where(entry => entry.Node is null).Select(entry => PrintableText.Of(entry.Address)).ToList();
        if (waitsFor.Count > 0)
            return $"Waiting for {name}, which itself waits for {string.Join(", ", waitsFor)}.";

        var theirs = peerView.Entries.Where(entry => entry.Node is not null).ToList();

        // A node that is unknown here may be at an address that has not responded yet.
        var more = theirs.Where(entry => view.Unanswered.IsEmpty && !view.Set.Contains(entry.Node!.Value))
            .Select(entry => $"{entry.Label} at {PrintableText.Of(entry.Address)}").ToList();
        var less = view.Nodes.Where(mine => !theirs.Exists(entry => entry.Node == mine.Node)).Select(mine => $"{mine.Label} at {PrintableText.Of(mine.PeerAddress)}").ToList();
        if (more.Count > 0 || less.Count > 0)
        {
            var has = more.Count > 0 ? $" it has the extra entries {string.Join(", ", more)}" : "";
            var lacks = less.Count > 0 ? $" it lacks {string.Join(", ", less)}" : "";
            return $"The peer list of {name} differs:{has}{(has.Length > 0 && lacks.Length > 0 ? ";" : "")}{lacks}. "
                + $"Set the same {state.Self.Names[OptionTable.Peers]} on all nodes.";
        }
        return peerView.Settled ? null : $"Waiting for {name}, which reports a conflict among the listed nodes. See its log.";
    }

    private static string Missing(FormationState state)
    {
        if (state.Record is not Proposed { ClusterProposal: var proposal })
            return "";
        var missing = proposal.Configuration.Members.Where(member => member.Node != proposal.Ballot.Proposer
            && (!state.Peers.TryGetValue(member.Node!.Value, out var peer) || peer.Accepted != proposal.Ballot)).Select(member => member.Label).ToList();
        return missing.Count == 0 ? "" : $" (missing: {string.Join(", ", missing)})";
    }

    /// <summary>Why this node cannot join the cluster that it found, and what to do.</summary>
    public static string CannotJoin(LocalNode self, ClusterAnnouncement found, string foundAt)
    {
        if (self.BaseState != 0)
            return RestoredNodeCannotJoin(foundAt, self.Names);
        var idOption = self.Names[OptionTable.Id];
        var start = $"Found an existing cluster ({found.ClusterProposal.Cluster}) at {foundAt} with the members {Members(found.Members)}";
        if (found.Members.Members.FirstOrDefault(member => member.Label == self.Label.Text) is { } namesake)
        {
            if (!self.LabelGiven)
                return $"{start}. The default id {self.Label} is already in use there. Start this node with a unique {idOption}.";
            if (namesake.Node is not { } bound)
            {
                return $"{start}. Id {self.Label} is reserved for a node at {PrintableText.Of(namesake.PeerAddress)}, "
                    + $"but this node is at {self.PeerAddress}. Start it at that address, or with a unique {idOption}.";
            }
            if (MemberUrls.Announced(namesake.Attributes) is { Name: var renamed }
                && MemberUrls.Announced(self.Attributes) is { Name: var own } && renamed != own)
            {
                return $"{start}. The member that is now called {PrintableText.Of(renamed)} keeps the id {self.Label} of its first name. "
                    + $"Start this node with another {idOption} and an empty directory.";
            }
            return $"{start}. Id {self.Label} is bound to another data directory (node {bound}), and this one is new (node {self.Node}). A "
                + "node that lost its data cannot rejoin as the same member. If the old directory exists, start with it. If it is lost, "
                + $"run 'lutra member replace {self.Label}' against the cluster, then restart this node.";
        }

        return $"{start}. This node ({self.Label} at {self.PeerAddress}) is not a member. To join that cluster, "
            + $"start it with {self.Names[OptionTable.Join]}, or first run 'lutra member add {self.PeerAddress} --id {self.Label}'. "
            + $"Otherwise remove {foundAt} from {self.Names[OptionTable.Peers]}, or empty its directory if that cluster was a mistake.";
    }

    /// <summary>Why an empty node that was called by a member creates no cluster, and what to do.</summary>
    public static string Called(Hello member, OptionNames names) =>
        $"Not creating a cluster, because node {PrintableText.Of(member.Label)} at {PrintableText.Of(member.PeerAddress)} of the existing "
        + $"cluster {member.Cluster} expects a member at this address. If this node has lost that member's data directory, replace the "
        + "member there with 'lutra member replace'; this node then joins, provided that "
        + $"{names[OptionTable.Peers]} names a running member, such as that one. "
        + $"To create a separate cluster, start with {names[OptionTable.CreateCluster]}.";

    public static string CalledByUnidentified(string host, OptionNames names) =>
        $"Not creating a cluster, because a Lutra node at {host} keeps calling this address and fails the TLS handshake. If this node was "
        + "a member of its cluster, start it with that cluster's peer certificates or secret. "
        + $"To create a separate cluster, start with {names[OptionTable.CreateCluster]}.";

    public static string Removed(LocalNode self, ClusterId cluster) =>
        $"This node ({self.Label}, node {self.Node}) was removed from the cluster {cluster}. "
        + $"To rejoin, start it with an empty data directory and {self.Names[OptionTable.Join]}.";

    private static string Members(Configuration found) => string.Join(", ", found.Members
        .OrderBy(member => member.Label.Length == 0 ? null : Label.TryParse(member.Label, out _))
        .Select(member => $"{(member.Label.Length == 0 ? "an unnamed member" : PrintableText.Of(member.Label))} at {PrintableText.Of(member.PeerAddress)}"));

    /// <summary>Nodes that create a cluster together must start from the same state, because the log does not contain it.</summary>
    public static string BaseStateDiffers(LocalNode self, Hello other, string address)
    {
        var name = $"{PrintableText.Of(other.Label)} at {address}";
        var advice = "Restore it from the same file with the same options, or remove";
        var peersOption = self.Names[OptionTable.Peers];
        if (other.BaseState == 0)
            return $"This node was restored from a snapshot, but node {name} is empty. {advice} it from {peersOption}.";
        return self.BaseState == 0
            ? $"Node {name} was restored from a snapshot, but this node is empty. {advice} {address} from {peersOption}."
            : $"Node {name} was restored from a different snapshot or with different options. Restore both nodes from the same file with "
                + "the same options, or from a backup with the same 'lutra backup restore --timeline TIMELINE --index INDEX'.";
    }

    private static string RestoredNodeCannotJoin(string foundAt, OptionNames names) =>
        $"This node was restored from a snapshot and cannot join the existing cluster at {foundAt}. "
        + "To rejoin that cluster, replace this member and start it with an empty data directory. To go back to the snapshot, stop all "
        + $"nodes and restore each of them. Change {names[OptionTable.Peers]} only if you want a separate cluster.";

    /// <summary>The reason why the node cannot become a member, or null.</summary>
    public static string? ProblemOf(Hello hello)
    {
        if (PeerAddress.TryParse(hello.PeerAddress, out var addressFault) is null)
            return $"the node there advertises the invalid address '{PrintableText.Of(hello.PeerAddress)}' ({addressFault})";
        if (hello.Node.Value == 0)
            return "the node there has no identity";
        if (Label.TryParse(hello.Label, out var fault) is null)
            return $"the node there has an invalid id ({fault})";
        return ClusterProposalFormat.IsShort(hello.PeerAddress) && ClusterProposalFormat.IsShort(hello.ClientAddress)
            ? null
            : $"the node there has an address of more than {ClusterProposalFormat.AddressBytesMax} bytes";
    }
}
