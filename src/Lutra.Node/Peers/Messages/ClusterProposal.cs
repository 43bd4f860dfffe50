using Lutra.Node.Model.Options;
using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>Orders proposals. A node only accepts one with a higher ballot than before. The proposer's id breaks ties.</summary>
internal readonly record struct Ballot(ulong Number, NodeId Proposer) : IComparable<Ballot>
{
    public int CompareTo(Ballot other) => (Number, Proposer).CompareTo((other.Number, other.Proposer));

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;
}

/// <summary>A proposed cluster. Its configuration becomes the first one of Raft once all members have accepted the proposal.</summary>
/// <param name="Configuration">Only voters, each with its node; not joint.</param>
internal sealed record ClusterProposal(Ballot Ballot, ClusterId Cluster, Configuration Configuration)
{
    /// <summary>The maximum number of nodes that create a cluster together. Limits records and messages.</summary>
    public const int MembersMax = PeerList.EntriesMax + 1;

    /// <summary>A proposer makes one proposal per ballot, so ballot and cluster id identify it.</summary>
    public bool Equals(ClusterProposal? other) => other is not null && Ballot == other.Ballot && Cluster == other.Cluster;

    public override int GetHashCode() => HashCode.Combine(Ballot.Number, Ballot.Proposer, Cluster);

    public Member? MemberOf(NodeId node) => Configuration.MemberOf(node);
}
