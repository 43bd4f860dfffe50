using System.Collections.Immutable;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// Who belongs to this node's cluster. Every other part of the node asks here: consensus and the other members report to it, and nothing
/// else keeps a list of its own. Loop only.
/// </summary>
internal sealed class ClusterMembers(LocalNode self)
{
    private LogIndex joinedAt;
    private ClusterAnnouncement? reported;

    /// <summary>
    /// The cluster and its newest members that this node knows to be committed; at first those that created the cluster. Null before there
    /// is a cluster.
    /// </summary>
    public ClusterAnnouncement? Committed { get; private set; }

    /// <summary>The configuration in force in consensus, committed or not. Empty before there is a cluster.</summary>
    public Configuration Current { get; private set; } = Configuration.Empty;

    public ClusterId? Cluster => Committed?.ClusterProposal.Cluster;

    /// <summary>The log index of <see cref="Committed"/>.</summary>
    public LogIndex CommittedAt => Committed?.At ?? default;

    /// <summary>This node knows the members up to this log index. A node that has just joined only knows that it is one of them.</summary>
    public LogIndex KnownUpTo => CommittedAt > joinedAt ? CommittedAt : joinedAt;

    /// <summary>
    /// Newer members than this node has seen committed, reported by another node: the leader may be among them. Empty: none.
    /// </summary>
    public ImmutableArray<Member> Reported => reported is not null && reported.At > CommittedAt ? reported.Members.Members : [];

    /// <summary>Set while this node knows that it was removed. A late request may add it again before it stops.</summary>
    public Removal? Removed { get; private set; }

    public bool IsMember(NodeId node) => Current.MemberOf(node) is not null;

    /// <summary>This node became a member of a cluster.</summary>
    public void Begin(Begun record)
    {
        Committed = new ClusterAnnouncement(record.ClusterProposal);
        joinedAt = record.JoinedAt;
        (reported, Removed) = (null, null);
    }

    /// <summary>Another configuration is in force in consensus.</summary>
    public void Change(Configuration current) => Current = current;

    /// <summary>A configuration was committed. False if this node knew it or a newer one.</summary>
    public bool Commit(LogIndex at, Configuration members)
    {
        if (Committed is null || at <= Committed.At)
            return false;
        CheckRemoved(at, members);
        Committed = new ClusterAnnouncement(Committed.ClusterProposal, at, members);
        return true;
    }

    /// <summary>Another member reports the members that it knows.</summary>
    public void Report(ClusterAnnouncement announcement)
    {
        // A node that has just joined does not know the other members yet, only those that created the cluster.
        if (announcement.At <= CommittedAt || announcement.At < joinedAt)
            return;
        CheckRemoved(announcement.At, announcement.Members);
        if (reported is null || announcement.At > reported.At)
            reported = announcement;
    }

    private void CheckRemoved(LogIndex at, Configuration members)
    {
        if (at <= joinedAt)
            return;
        if (members.MemberOf(self.Node) is not null)
            Removed = at > Removed?.At ? null : Removed;
        else
            Removed ??= new Removal(at, members, FormationText.Removed(self, Cluster!.Value));
    }
}

/// <summary>The node was removed from its cluster.</summary>
/// <param name="At">The log index of the members without it.</param>
/// <param name="Message">The reason, for the log.</param>
internal sealed record Removal(LogIndex At, Configuration Members, string Message);
