using Lutra.Raft;

namespace Lutra.Node.Peers.Messages;

/// <summary>What a directory contains. A node that runs on an older copy sends its own, and each member answers with its own.</summary>
/// <param name="Committed">The last entry that the sender knows to be committed.</param>
/// <param name="Members">The configuration in force at the sender.</param>
internal sealed record DirectorySummary(
    Term Term, LogPosition Last, LogPosition Committed, Configuration Members, IReadOnlyList<MemberEvidence> Evidence)
{
    /// <summary>In an answer: the receiver knows a start of the sender that did not happen in the sender's directory.</summary>
    public bool LacksStart { get; init; }

    /// <summary>In an answer: the sender's log would win an election against the receiver's, but lacks what that has committed.</summary>
    public bool LacksCommitted { get; init; }

    /// <summary><see cref="Members"/> is committed.</summary>
    public bool IsSettled { get; init; }
}
