using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// Detects older copies among members before protocol 4, which cannot check themselves. It compares their hello with the boot counter that
/// this process has seen, and with what they acknowledged while it led. Kept in memory only. Loop only.
/// </summary>
internal sealed class OlderReleaseCheck(ClusterMembers members)
{
    private readonly SortedDictionary<NodeId, (NodeStart Start, LogIndex Acknowledged)> met = [];

    /// <summary>The reason to refuse the peer, or null.</summary>
    /// <param name="recorded">
    /// The peer's latest start with a release that keeps evidence, and what it stored then. An image from before its upgrade lacks both.
    /// </param>
    /// <param name="raft">Null before the log is open.</param>
    public PeerRefusal? Validate(Hello hello, MemberEvidence recorded, RaftNode? raft)
    {
        // A removed node is let in, so that it learns that it was removed. A node reports its log in a second hello once it is open.
        if (hello.KeepsEvidence || hello.Stage != FormationStage.Begun || !members.IsMember(hello.Node) || hello.Opened == default)
            return null;

        Note(hello.Node, raft);
        var last = met.GetValueOrDefault(hello.Node);
        var found = Contradiction(hello, recorded.Start, recorded.Committed) ?? Contradiction(hello, last.Start, last.Acknowledged);
        if (found is not null)
        {
            var text = $"{SelfCheck.OlderCopyMessage(hello.Label, hello.Node, found)} {SelfCheck.ReplaceAdvice(hello.Label)}";
            return new PeerRefusal(RefusalCause.ReceiverIsOlderCopy, text);
        }

        met[hello.Node] = (hello.Start, last.Acknowledged);
        foreach (var removed in met.Keys.Where(node => !members.IsMember(node)).ToArray())
            met.Remove(removed);
        return null;
    }

    /// <summary>Remembers what a peer has acknowledged, if this node leads.</summary>
    public void Note(NodeId peer, RaftNode? raft)
    {
        if (!met.TryGetValue(peer, out var last) || raft?.Status.Followers.FirstOrDefault(each => each.Node == peer) is not { } follower)
            return;

        // Entries that are acknowledged but not committed may be overwritten by a later leader.
        var certain = follower.Matched < raft.Commit ? follower.Matched : raft.Commit;
        if (certain > last.Acknowledged)
            met[peer] = (last.Start, certain);
    }

    private static string? Contradiction(Hello hello, NodeStart seen, LogIndex stored) =>
        hello.Start == seen || seen == default ? null
        : hello.Boots < seen.Boots ? $"its boot count is {hello.Boots}, but boot count {seen.Boots} was seen earlier"
        : hello.Boots == seen.Boots ? $"its boot count {hello.Boots} was already used by another process"
        : hello.Opened.Last < stored ? $"its log ends at entry {hello.Opened.Last}, but it had acknowledged entries up to {stored}"
        : null;
}
