using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>The evidence about each member. It only grows, until the member is removed. Loop only.</summary>
internal sealed class EvidenceTable
{
    private readonly SortedDictionary<NodeId, MemberEvidence> members = [];

    public IEnumerable<MemberEvidence> All => members.Values;

    /// <summary>Increases with every change.</summary>
    public long Version { get; private set; }

    /// <returns>Whether it names a new start.</returns>
    public bool Merge(MemberEvidence evidence)
    {
        var before = members.GetValueOrDefault(evidence.Node) with { Node = evidence.Node };
        var after = before.Merge(evidence);
        if (after == before)
            return false;
        members[evidence.Node] = after;
        Version++;
        return after.Start != before.Start;
    }

    /// <summary>Takes over what a leader knows of its followers.</summary>
    public void MergeAcknowledgements(RaftStatus status)
    {
        // Entries that are acknowledged but not committed may be overwritten by a later leader.
        foreach (var follower in status.Followers)
            Merge(new MemberEvidence(follower.Node, default, default, follower.Matched < status.Commit ? follower.Matched : status.Commit));
    }

    public void KeepOnly(Configuration configuration)
    {
        foreach (var removed in members.Keys.Where(node => configuration.MemberOf(node) is null).ToArray())
        {
            members.Remove(removed);
            Version++;
        }
    }
}
