using Lutra.Keyspace.Commands;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Comparison;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Frames that arrive late on an ordered connection. Nothing is forged or repeated, and all timeouts are the defaults.</summary>
public sealed class LateFrameTests
{
    [Fact]
    public void S08_the_hash_that_an_earlier_process_asked_for_is_not_compared()
    {
        var cluster = Started(1, 3);
        var (scheduler, leader, follower) = (cluster.Scheduler, cluster.Leader!, cluster.Nodes.First(node => node != cluster.Leader));
        cluster.MustPut(leader, "a", "1");

        // A leader begins to compare after 60 s. This follower takes 70 s more to answer, and the data change meanwhile.
        var answeredAt = scheduler.Now + Seconds(130);
        follower.Process!.Slow(stage => stage is HashStage, Seconds(130), Seconds(130));
        scheduler.RunFor(Seconds(63));
        cluster.MustPut(leader, "b", "2");
        leader.Kill();
        Assert.True(cluster.ElectLeader(Long));
        leader.Start();
        Assert.True(cluster.Converge(Long));

        // The leader's next process asks just before that answer is sent, and its question is delayed.
        scheduler.RunFor(answeredAt - Seconds(60.5) - scheduler.Now);
        MoveLeadership(cluster, leader);
        scheduler.RunFor(answeredAt - Seconds(0.6) - scheduler.Now);
        cluster.Network.Clog(leader.Host, follower.Host, Seconds(0.7));
        scheduler.RunFor(Seconds(10));

        Assert.NotNull(leader.Loop!.Replica!.Maintenance.LastComparison);
        Assert.DoesNotContain(leader.LogLines, line => line.Text.Contains("differs", StringComparison.Ordinal));
    }

    [Fact]
    public void A_write_that_reaches_its_leader_in_a_later_term_is_applied_once()
    {
        var cluster = Started(2, 3);
        cluster.Scheduler.RunFor(Seconds(2));
        var leader = cluster.Leader!;
        var (follower, other) = (cluster.Nodes.First(node => node != leader), cluster.Nodes.Last(node => node != leader));
        cluster.Network.Clog(follower.Host, leader.Host, Seconds(3));
        Response? response = null;
        follower.Requests.Write(new WriteCommand(new PutOperation(Bytes("a"), Bytes("1"))), null, ended => response = ended);
        cluster.Scheduler.RunFor(Seconds(0.05));

        MoveLeadership(cluster, other);
        Assert.True(cluster.Scheduler.RunUntil(() => response is { IsDone: true }, Seconds(1)));
        cluster.MustPut(other, "a", "2");
        MoveLeadership(cluster, leader);
        cluster.Scheduler.RunFor(Seconds(4));

        Assert.Equal("2", cluster.Get(follower, "a"));
    }

    private static void MoveLeadership(SimulatedCluster cluster, SimulatedNode to)
    {
        Assert.NotEqual(to, cluster.Leader);
        cluster.Leader!.Requests.ChangeMembers(new MoveLeader(to.Label), _ => { });
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Leader == to && to.Loop!.Replica!.Raft.CommittedInTerm, Seconds(0.5)));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
