using System.Collections.Immutable;
using Lutra.Abstractions.Text;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>The refused handshakes that show a mistake which still stands. Loop only, except <see cref="Reports"/>.</summary>
internal sealed class RecentRefusals(ClusterMembers members, OptionNames names)
{
    private const int CountMax = 16;
    // A refused node dials again within five seconds. A clone stops, so it is reported for longer.
    private const long KeptMs = 15_000;
    private const long CloneKeptMs = 60_000;

    private readonly List<(NodeId Node, RefusalReport Report, long AtMs, string? CloneElsewhere)> refusals = [];
    private volatile RefusalReport[] published = [];

    /// <summary>As of the last tick. Thread-safe.</summary>
    public ImmutableArray<RefusalReport> Reports => [.. published];

    public void Add(Hello peer, PeerRefusal refusal, bool byPeer, long nowMs)
    {
        if (Describe(peer, refusal, byPeer) is not var (kind, label, message))
            return;
        var address = kind == RefusalKind.Clone ? peer.Location : peer.PeerAddress;
        var report = new RefusalReport(kind, PrintableText.Of(label), PrintableText.Of(address), PrintableText.Of(message), default);
        var isElsewhere = kind == RefusalKind.Clone && members.Current.MemberOf(peer.Node)?.PeerAddress != address;
        Keep(peer.Node, report, nowMs, isElsewhere ? address : null);
    }

    /// <summary>Another process has answered as this node at <paramref name="address"/>.</summary>
    public void AddOwnCopy(Hello copy, string address, long nowMs)
    {
        const string Message = "It runs on a copy of this node's data directory.";
        var report = new RefusalReport(RefusalKind.OwnCopy, PrintableText.Of(copy.Label), PrintableText.Of(address), Message, default);
        Keep(copy.Node, report, nowMs, cloneElsewhere: null);
    }

    /// <summary>Once a member runs where a clone or another cluster ran, nobody must be told to delete the directory there.</summary>
    public void Accepted(Hello peer)
    {
        refusals.RemoveAll(each => each.Node == peer.Node && each.CloneElsewhere == peer.Location);
        if (peer.Cluster == members.Cluster)
            refusals.RemoveAll(each => each.Report.Kind == RefusalKind.ForeignCluster && each.Report.PeerAddress == peer.PeerAddress);
    }

    /// <param name="isAccepted">Whether a node is connected as part of this cluster.</param>
    public void Tick(long nowMs, Func<NodeId, bool> isAccepted)
    {
        refusals.RemoveAll(each => !Stands(each.Node, each.Report, nowMs - each.AtMs, isAccepted));
        published = [.. refusals.Select(each => each.Report with { Age = TimeSpan.FromMilliseconds(nowMs - each.AtMs) })];
    }

    private void Keep(NodeId node, RefusalReport report, long nowMs, string? cloneElsewhere)
    {
        refusals.RemoveAll(each => each.Node == node && each.Report.Kind == report.Kind && each.Report.PeerAddress == report.PeerAddress);
        if (refusals.Count == CountMax)
            refusals.RemoveAt(0);
        refusals.Add((node, report, nowMs, cloneElsewhere));
    }

    private bool Stands(NodeId node, RefusalReport report, long ageMs, Func<NodeId, bool> isAccepted) => report.Kind switch
    {
        RefusalKind.Clone => ageMs < CloneKeptMs,
        RefusalKind.OwnCopy => ageMs < KeptMs,
        RefusalKind.OlderCopy => members.IsMember(node) && !isAccepted(node),
        RefusalKind.EmptyNode or RefusalKind.RestoredNode =>
            ageMs < KeptMs && OwnerOf(report.PeerAddress, node) is { Node: { } owner } && !isAccepted(owner),
        RefusalKind.CalledByCluster => ageMs < KeptMs && members.Cluster is null,
        _ => ageMs < KeptMs && !isAccepted(node),
    };

    private (RefusalKind, string Label, string Message)? Describe(Hello peer, PeerRefusal refusal, bool byPeer) => refusal.Cause switch
    {
        RefusalCause.SenderIsOlderCopy => byPeer ? (RefusalKind.OlderCopy, peer.Label, refusal.Text) : null,
        RefusalCause.ReceiverIsOlderCopy => byPeer ? null : (RefusalKind.OlderCopy, peer.Label, refusal.Text),
        RefusalCause.ReceiverIsClone => byPeer ? null : (RefusalKind.Clone, peer.Label, refusal.Text),
        RefusalCause.OtherCluster or RefusalCause.OtherNode => DescribeStranger(peer, refusal),
        _ => (RefusalKind.Other, peer.Label, refusal.Text),
    };

    private (RefusalKind, string Label, string Message)? DescribeStranger(Hello peer, PeerRefusal refusal)
    {
        if (members.Cluster is { } own && peer.Cluster is { } other && own != other)
        {
            return (RefusalKind.ForeignCluster, peer.Label,
                $"Node {peer.Label} at {peer.PeerAddress} belongs to the cluster {other}, and this node to the cluster {own}.");
        }

        if (members.Cluster is null && FormationState.IsCall(peer))
            return (RefusalKind.CalledByCluster, peer.Label, FormationText.Called(peer, names));
        if (!peer.HasBegun && OwnerOf(peer.PeerAddress, peer.Node) is { } owner)
        {
            var (kind, directory) = peer.BaseState == 0 ? (RefusalKind.EmptyNode, "an empty") : (RefusalKind.RestoredNode, "a restored");
            return (kind, owner.Label,
                $"A node with {directory} data directory is running at {peer.PeerAddress}, the address of member {owner.Label}.");
        }

        // Members reach the wrong one of each other for a while after they have moved or were replaced.
        return refusal.Cause == RefusalCause.OtherNode ? null : (RefusalKind.Other, peer.Label, Handshake.WithAdvice(refusal.Text, names));
    }

    private Member? OwnerOf(string address, NodeId found) =>
        members.Current.Members.FirstOrDefault(member => member.PeerAddress == address && member.Node is { } node && node != found);
}
