using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Transfer;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Transfer;

/// <summary>A follower has the first part of a state from a member that no longer sends it, and must not keep that part.</summary>
public sealed class AbandonedTransferTests
{
    private readonly SimulatedCluster cluster = Started(1, 3);
    private readonly SimulatedNode sender;
    private readonly SimulatedNode receiver;

    public AbandonedTransferTests()
    {
        cluster.MustPut(cluster.Leader!, "k", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        sender = cluster.Nodes.First(node => node != cluster.Leader);
        receiver = cluster.Nodes.Last(node => node != cluster.Leader);
        sender.Pause();

        var raft = sender.Loop!.Replica!.Raft;
        var next = raft.Last with { Index = raft.Last.Index.Next };
        var replica = receiver.Loop!.Replica!;
        replica.Receive(raft.Id, new TransferBeginFrame(7, raft.Term, next, raft.Configuration, [new TransferFile(1, 1000, 0)]));
        replica.Receive(raft.Id, new TransferChunkFrame(7, File: 0, OffsetBytes: 0, new byte[100]));
        Assert.True(cluster.Scheduler.RunUntil(() => HasPart, Long));
    }

    private bool HasPart => receiver.Disk.Paths.Any(path => path.StartsWith(IncomingTransfer.Folder, StringComparison.Ordinal));

    [Fact]
    [Reaches("node: transfer asked after its end")]
    public void The_part_is_deleted_when_the_sender_answers_that_the_transfer_has_ended()
    {
        sender.Resume();
        Assert.True(cluster.Scheduler.RunUntil(() => !HasPart, Long));
    }

    [Fact]
    [Reaches("node: transfer not needed any more")]
    public void The_part_is_deleted_when_the_log_reaches_the_state()
    {
        cluster.MustPut(cluster.Leader!, "k", "2");
        Assert.True(cluster.Scheduler.RunUntil(() => !HasPart, Long));
    }
}
