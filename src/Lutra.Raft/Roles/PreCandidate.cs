using Lutra.Raft.Coverage;
using Lutra.Raft.Quorum;

namespace Lutra.Raft.Roles;

/// <summary>
/// A voter without a leader that asks whether the others would vote for it, before it starts a new term (Raft thesis, section 9.6).
/// </summary>
internal sealed class PreCandidate(RaftState state, bool isFirstAttempt) : Role(state)
{
    private readonly VoteTally votes = new();

    public override RoleName Name => RoleName.PreCandidate;

    public void Begin()
    {
        votes.Grant(RaftState.Id);
        foreach (var voter in RaftState.Configuration.Voters.Union(RaftState.Configuration.OutgoingVoters).Remove(RaftState.Id))
            Ask(voter);
        CampaignIfWon();
    }

    public override void Tick()
    {
        if (!RaftState.Timer.Tick() && !RaftState.CampaignRequested)
            return;
        CoveragePoints.PreVoteTimedOut.Hit();
        if (RaftState.MayCampaign)
            RaftState.BecomePreCandidate(isFirstAttempt: false);
        else
            RaftState.BecomeFollower(RaftState.Term, leader: null);
    }

    /// <summary>
    /// When a leader dies, all voters notice at the same time. To avoid a split vote, the lowest id goes first: in its first attempt a
    /// voter with an equal log does not grant the request of a higher id, but repeats its own.
    /// </summary>
    protected override void OnPreVoteRequest(PreVoteRequest request)
    {
        var isRival = isFirstAttempt && request.Term == RaftState.Term.Next && RaftState.Configuration.IsVoter(request.From);
        var isEqual = request.LastEntry == RaftState.Log.Last;
        var granted = WouldVoteFor(request) && !(isRival && isEqual && RaftState.Id < request.From);
        ReplyToPreVote(request, granted);
        if (!granted && isRival)
        {
            CoveragePoints.PreVoteLeftToLowerId.Hit();
            Ask(request.From);
        }
    }

    protected override void OnPreVoteReply(PreVoteReply reply)
    {
        if (!reply.Granted || reply.Term != RaftState.Term.Next)
            return;
        votes.Grant(reply.From);
        CampaignIfWon();
    }

    private void Ask(NodeId voter) => RaftState.Send(new PreVoteRequest(RaftState.Id, voter, RaftState.Term.Next, RaftState.Log.Last));

    private void CampaignIfWon()
    {
        if (votes.IsWon(RaftState.Configuration))
            RaftState.BecomeCandidate(transfer: false);
    }
}
