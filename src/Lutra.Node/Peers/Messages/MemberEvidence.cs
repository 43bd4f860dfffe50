using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>One start of a data directory. Two copies of a directory may count the same boots, but never draw the same run.</summary>
/// <param name="Boots">The number of the start; 0: none.</param>
/// <param name="Run">The random number of the process.</param>
internal readonly record struct NodeStart(ulong Boots, ulong Run);

/// <summary>What the directory of a member is known to have stored durably. A directory that lacks any of it is an older copy.</summary>
/// <param name="Start">The latest start in which the member followed a leader or led.</param>
/// <param name="Committed">Its log has contained the committed entries up to here.</param>
internal readonly record struct MemberEvidence(NodeId Node, NodeStart Start, Term Term, LogIndex Committed)
{
    public MemberEvidence Merge(MemberEvidence other) => new(
        Node,
        other.Start.Boots > Start.Boots ? other.Start : Start,
        other.Term > Term ? other.Term : Term,
        other.Committed > Committed ? other.Committed : Committed);
}

/// <summary>The sender's evidence about all members.</summary>
internal sealed record EvidenceFrame(IReadOnlyList<MemberEvidence> Members) : PeerFrame;
