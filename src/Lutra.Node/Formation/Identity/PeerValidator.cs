using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// Decides whether the sender of a hello may use its id. A node without a cluster is accepted, but may only exchange formation messages.
/// </summary>
internal static class PeerValidator
{
    /// <summary>The reason to refuse the peer, or null.</summary>
    public static PeerRefusal? Validate(Hello hello, ClusterMembers members)
    {
        // A peer that knows a newer configuration cannot be judged by an older one: it may be the leader that brings the news. A peer that
        // knows an older one was removed since, and learns so once it is connected.
        if (hello.Stage != FormationStage.Begun || hello.ConfigurationIndex != members.CommittedAt
            || members.Committed?.Members.Members.FirstOrDefault(member => member.Label == hello.Label) is not { Node: { } bound }
            || bound == hello.Node)
        {
            return null;
        }

        return new PeerRefusal(
            RefusalCause.Other,
            $"Id {hello.Label} is bound to another data directory (node {bound}, not node {hello.Node}). If that directory exists, "
            + $"start with it. If it is lost, run 'lutra member replace {hello.Label}' and start the node with an empty directory.");
    }
}
