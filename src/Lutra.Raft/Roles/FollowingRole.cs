using Lutra.Raft.Replication;

namespace Lutra.Raft.Roles;

/// <summary>The common behaviour of followers and learners.</summary>
internal abstract class FollowingRole(RaftState state, ReplicationReceiver receiver) : Role(state)
{
    public override NodeId? KnownLeader => Receiver.Leader;

    public override bool HearsLeader => Receiver.HearsLeader;

    protected ReplicationReceiver Receiver { get; } = receiver;

    public override void RequestRead(ulong read) => Receiver.RequestRead(read);

    public override void OnLogPersisted() => Receiver.OnLogPersisted();

    public override void OnSnapshotInstalled(LogPosition position)
    {
        Receiver.OnSnapshotInstalled(position);
        RaftState.UpdateVoterRole(Receiver);
    }

    public override void Flush() => Receiver.Flush();

    public override void Leave() => Receiver.ForgetLeader();

    protected override void OnLeaderMessage(Message message)
    {
        RaftState.Timer.Reset();
        RaftState.CampaignRequested = false;
        Receiver.OnLeaderMessage(message);
        RaftState.UpdateVoterRole(Receiver);
    }

    protected override void OnReadIndexReply(ReadIndexReply reply) => Receiver.OnReadIndexReply(reply);
}
