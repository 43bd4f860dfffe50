using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Peers.Links;

/// <summary>Validates the first hello on a connection. Refusals are shown at the other end.</summary>
internal static class Handshake
{
    private const string OtherClusterName = "This node belongs to the cluster named";

    /// <summary>
    /// Adds advice to a refusal where it is shown. The refusal itself names no option, because the other end may call it differently.
    /// </summary>
    public static string WithAdvice(string refusal, OptionNames names) =>
        refusal.Contains(OtherClusterName, StringComparison.Ordinal) && refusal.EndsWith("'.", StringComparison.Ordinal)
            ? $"{refusal} Set the same {names[OptionTable.Cluster]} on all its nodes."
            : refusal;

    /// <summary>The reason to refuse the peer, or null.</summary>
    /// <param name="dialled">The node that this node wants to reach, if known.</param>
    public static PeerRefusal? Validate(Hello own, Hello theirs, Raft.NodeId? dialled)
    {
        if (theirs.ClusterName != own.ClusterName && !IsSameCluster(own, theirs) && !own.JoinsUnderAnyName && !theirs.JoinsUnderAnyName)
            return new(RefusalCause.OtherCluster, $"{OtherClusterName} '{own.ClusterName}', not '{theirs.ClusterName}'.");
        // A node in an unused cluster of its own may be about to join the other cluster. Until then only formation messages pass.
        var mayJoin = own.Stage == FormationStage.Alone != (theirs.Stage == FormationStage.Alone) && !IsProbe(theirs);
        if (IsOtherCluster(own, theirs) && !mayJoin)
        {
            return new(
                RefusalCause.OtherCluster,
                $"This node belongs to the cluster {own.Cluster}, not {theirs.Cluster}. Separate clusters cannot be merged; "
                + "to move a node, start it with an empty data directory.");
        }

        if (theirs.Expected is { } expected && expected != own.Node)
            return OtherNode(own, expected);
        if (dialled is { } wanted && wanted != theirs.Node)
            return OtherNode(theirs, wanted);
        return null;
    }

    /// <summary>Checks that the peer's certificate covers its advertised address. Returns the reason to refuse it, or null.</summary>
    /// <param name="proves">Whether the certificate covers a host; null: no certificate was required.</param>
    public static string? ValidateProof(Hello theirs, Func<string, bool>? proves) =>
        proves is null || (PeerAddress.TryParse(theirs.PeerAddress, out _) is { } address && proves(address.Host.Trim('[', ']')))
            ? null
            : $"The peer certificate does not cover the advertised address {theirs.PeerAddress}.";

    public static string WrongProtocol(ushort offeredMin, ushort offeredMax) =>
        $"This node supports peer protocol versions {PeerProtocol.Min} to {PeerProtocol.Max}, not {offeredMin} to {offeredMax}."
        + (offeredMax < PeerProtocol.Min ? $" {PeerProtocol.UpgradeAdvice}" : "");

    /// <summary>False if the other end runs a copy of this node's data folder.</summary>
    public static bool IsSameProcess(Hello own, Hello theirs) =>
        theirs.Start == own.Start && theirs.Label == own.Label && theirs.PeerAddress == own.PeerAddress;

    /// <summary>Whether frames other than formation messages may pass.</summary>
    public static bool IsSameCluster(Hello own, Hello theirs) => own.Cluster is { } cluster && theirs.Cluster == cluster;

    public static bool IsOtherCluster(Hello own, Hello theirs) => own.Cluster is { } one && theirs.Cluster is { } other && one != other;

    /// <summary>
    /// A hello that only asks who is there. It expects its own sender, so every release refuses it, and a refusal carries a hello.
    /// It does not have the stage of a member, because an empty node that a member has dialled no longer creates a cluster.
    /// </summary>
    public static Hello ProbeOf(Hello own) => own with { Expected = own.Node, Stage = FormationStage.Alone };

    public static bool IsProbe(Hello hello) => hello.Expected == hello.Node;

    private static PeerRefusal OtherNode(Hello found, Raft.NodeId wanted) =>
        new(RefusalCause.OtherNode, $"Node {found.Node} (label {found.Label}) is listening at this address, not node {wanted}.");
}
