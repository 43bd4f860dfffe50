using Lutra.Raft.Coverage;

namespace Lutra.Raft.Elections;

/// <summary>Handles the term of a message, before the role sees the message.</summary>
internal static class TermRules
{
    /// <summary>
    /// Handles a higher term: the node becomes a follower in it, with two exceptions. Pre-votes change nothing (pitfall E06), and a vote
    /// request is ignored while a leader is heard, unless that leader asked for the election (pitfall E09). Returns whether the role should
    /// see the message.
    /// </summary>
    public static bool AcceptsHigherTerm(RaftState state, Message message)
    {
        switch (message)
        {
            case PreVoteRequest or PreVoteReply { Granted: true }:
                return true;
            case VoteRequest { Transfer: false } when state.Role.HearsLeader:
                CoveragePoints.VoteIgnoredWhileLeaderIsHeard.Hit();
                return false;
            case AppendRequest or Heartbeat or SnapshotOffer:
                CoveragePoints.LeaderOfHigherTermHeard.Hit();
                state.BecomeFollower(message.Term, message.From);
                return true;
            default:
                state.BecomeFollower(message.Term, leader: null);
                return true;
        }
    }

    /// <summary>
    /// Handles a lower term. True if the message is outdated; the sender only gets a reply with the current term. Without that, a node with
    /// a higher term and a shorter log would be stuck for ever (pitfall E08). The reply confirms no round: the sender may lead
    /// again in the current term, in which it numbers its rounds anew (pitfall R02).
    /// </summary>
    public static bool RejectsStaleTerm(RaftState state, Message message)
    {
        if (message.Term == state.Term)
            return false;
        CoveragePoints.StaleTermMessage.Hit();
        Message? answer = message switch
        {
            PreVoteRequest => new PreVoteReply(state.Id, message.From, state.Term, Granted: false),
            VoteRequest => new VoteReply(state.Id, message.From, state.Term, Granted: false),
            AppendRequest request => new AppendRejected(
                state.Id, message.From, state.Term, request.Previous.Index, state.Log.Last, Round: 0),
            Heartbeat => new HeartbeatReply(state.Id, message.From, state.Term, Round: 0),
            SnapshotOffer offer => new AppendRejected(state.Id, message.From, state.Term, offer.Position.Index, state.Log.Last, Round: 0),
            ReadIndexRequest request => new ReadIndexReply(state.Id, message.From, state.Term, request.Read, Index: null),
            _ => null,
        };
        if (answer is not null)
        {
            CoveragePoints.StaleTermAnswered.Hit();
            state.Send(answer);
        }
        return true;
    }
}
