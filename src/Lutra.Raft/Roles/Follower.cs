using Lutra.Raft.Coverage;
using Lutra.Raft.Replication;

namespace Lutra.Raft.Roles;

/// <summary>A voter that follows a leader, or waits for one until its election timeout (Raft paper, section 5.2).</summary>
internal sealed class Follower(RaftState state, ReplicationReceiver receiver) : FollowingRole(state, receiver)
{
    public override RoleName Name => RoleName.Follower;

    public override void Tick()
    {
        Receiver.Tick();

        // A candidate cannot win with a vote that still waits for this node's disk, so that time does not count against it.
        var isVoting = Receiver.Leader is null && !RaftState.HardStateIsDurable;
        if ((!isVoting && RaftState.Timer.Tick()) || RaftState.CampaignRequested)
            RaftState.BecomePreCandidate(isFirstAttempt: true);
    }

    public override void OnPeerDied(NodeId peer)
    {
        if (Receiver.Leader == peer)
        {
            CoveragePoints.LeaderDiedCampaignAtOnce.Hit();
            RaftState.BecomePreCandidate(isFirstAttempt: true);
        }
    }

    /// <summary>The leader transfers leadership to this node, unless its request is outdated (pitfall E17).</summary>
    protected override void OnTimeoutNow(TimeoutNow timeout)
    {
        CoveragePoints.StaleTransferRequest.HitIf(timeout.From != Receiver.Leader || timeout.LastIndex != RaftState.Log.Last.Index);
        if (timeout.From == Receiver.Leader && timeout.LastIndex == RaftState.Log.Last.Index)
        {
            CoveragePoints.TransferAccepted.Hit();
            RaftState.BecomeCandidate(transfer: true);
        }
    }
}
