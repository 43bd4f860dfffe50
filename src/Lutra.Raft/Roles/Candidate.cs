using Lutra.Raft.Coverage;
using Lutra.Raft.Quorum;

namespace Lutra.Raft.Roles;

/// <summary>
/// A voter that has started an election: it has entered a new term, votes for itself and asks the others (Raft paper, section 5.2).
/// </summary>
internal sealed class Candidate(RaftState state, bool transfer) : Role(state)
{
    // Without a limit, a split vote after a long pause of the disks would last as long as the pause.
    private const int GraceElectionTimeoutsMax = 4;

    private readonly VoteTally votes = new();
    private int graceTicks;

    public override RoleName Name => RoleName.Candidate;

    public void Begin()
    {
        foreach (var voter in RaftState.Configuration.Voters.Union(RaftState.Configuration.OutgoingVoters).Remove(RaftState.Id))
            RaftState.Send(new VoteRequest(RaftState.Id, voter, RaftState.Term, RaftState.Log.Last, transfer));
    }

    public override void Tick()
    {
        if (!TickTimer() && !RaftState.CampaignRequested)
            return;
        CoveragePoints.CampaignTimedOut.Hit();
        if (RaftState.MayCampaign)
            RaftState.BecomePreCandidate(isFirstAttempt: false);
        else
            RaftState.BecomeFollower(RaftState.Term, leader: null);
    }

    /// <summary>Its own vote counts once it is durable, like any other (pitfall E02).</summary>
    public override void OnHardStatePersisted()
    {
        if (!RaftState.OwnVoteIsDurable)
        {
            CoveragePoints.HardStateDurableButNotOwnVote.Hit();
            return;
        }
        votes.Grant(RaftState.Id);
        LeadIfWon();
    }

    protected override void OnVoteReply(VoteReply reply)
    {
        if (!reply.Granted)
        {
            CoveragePoints.VoteRefusedToCandidate.Hit();
            return;
        }
        votes.Grant(reply.From);
        LeadIfWon();
    }

    /// <summary>
    /// An election takes two syncs in a row, the candidate's and then the voters'. The timeout begins after the first, and after as much
    /// time again for the second. Otherwise no election would succeed on slow disks. True if the timeout has passed.
    /// </summary>
    private bool TickTimer()
    {
        if (!RaftState.OwnVoteIsDurable)
            graceTicks = Math.Min(graceTicks + 1, GraceElectionTimeoutsMax * RaftState.Options.ElectionTicks);
        else if (graceTicks > 0)
            graceTicks--;
        else
            return RaftState.Timer.Tick();
        return false;
    }

    private void LeadIfWon()
    {
        if (RaftState.OwnVoteIsDurable && votes.IsWon(RaftState.Configuration))
            RaftState.BecomeLeader(votes);
    }
}
