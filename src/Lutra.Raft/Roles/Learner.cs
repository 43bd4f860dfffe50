using Lutra.Raft.Coverage;
using Lutra.Raft.Replication;

namespace Lutra.Raft.Roles;

/// <summary>
/// A node that is not a voter, as far as it knows. It follows a leader and votes when asked, because it may have become a voter without
/// knowing (pitfall M09), but starts no elections.
/// </summary>
internal sealed class Learner(RaftState state, ReplicationReceiver receiver) : FollowingRole(state, receiver)
{
    public override RoleName Name => RoleName.Learner;

    public override void Tick()
    {
        Receiver.Tick();
        RaftState.CampaignRequested = false;
        if (!RaftState.Timer.Tick())
            return;

        // A follower would start an election now. A learner only forgets the silent leader.
        CoveragePoints.LearnerLostItsLeader.Hit();
        RaftState.Timer.Redraw();
        Receiver.ForgetLeader();
    }

    public override void OnPeerDied(NodeId peer)
    {
        if (Receiver.Leader == peer)
            Receiver.ForgetLeader();
    }
}
