using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>Stands in for the votes and entries that an older copy has forgotten, until it has caught up.</summary>
/// <param name="Term">The first term in which no vote of the node can have counted.</param>
/// <param name="Log">The end of the most up-to-date log of all members. The node votes as if it had this log.</param>
internal sealed record VoteFloor(Term Term, LogPosition Log)
{
    /// <summary>False for a message that would help a log below the floor to win an election, be it this node's own.</summary>
    public bool Admits(Message message, RaftNode raft) => message switch
    {
        PreVoteRequest request => request.LastEntry.IsAtLeastAsCompleteAs(Log),
        VoteRequest request => request.LastEntry.IsAtLeastAsCompleteAs(Log),
        PreVoteReply { Granted: true } or VoteReply { Granted: true } or TimeoutNow => raft.Last.IsAtLeastAsCompleteAs(Log),
        _ => true,
    };

    /// <summary>Whether the node has stored a committed entry of a new term, and with it all that was committed before.</summary>
    public bool IsReachedBy(RaftNode raft) => raft.TermAt(raft.Commit < raft.Durable ? raft.Commit : raft.Durable) >= Term;
}
