using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Files;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A disk that accepts writes and completes no sync, on one of three nodes.</summary>
public sealed class StuckDiskTests
{
    private static readonly TimeSpan electionTimeout = TimeSpan.FromMilliseconds(new LutraNodeOptions().ElectionTimeoutMillis);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void D10_a_leader_whose_disk_is_stuck_loses_leadership_and_stops(ulong seed)
    {
        var cluster = Started(seed, 3);
        var stuck = cluster.Leader!;
        cluster.MustPut(stuck, "key", "1");
        stuck.Disk.Faults.StallSyncs = true;
        WriteTo(stuck, "2");

        Assert.True(
            cluster.Scheduler.RunUntil(() => cluster.Leader is { } leader && leader != stuck && leader.Loop!.Replica!.Raft.CommittedInTerm, 3 * electionTimeout),
            "The leader with the stuck disk still leads.");
        cluster.MustPut(cluster.Leader!, "key", "3");
        Assert.True(cluster.Scheduler.RunUntil(() => !stuck.IsUp, TimeSpan.FromSeconds(25)), "It did not stop.");
        Assert.IsType<DiskStuckException>(stuck.Failure);
        Assert.Equal("3", cluster.Get(cluster.Leader!, "key"));

        stuck.Disk.Faults.StallSyncs = false;
        stuck.Start();
        Assert.True(cluster.Converge(Long));
    }

    [Fact]
    [Reaches("node: stuck disk ends leadership")]
    public void D10_a_leader_whose_disk_is_stuck_gives_way_even_to_voters_with_slow_disks()
    {
        var cluster = Started(4, 3);
        var stuck = cluster.Leader!;
        var other = cluster.Nodes.First(node => node != stuck);
        foreach (var node in cluster.Nodes)
            node.Disk.AddedLatency = 1.2 * electionTimeout;
        stuck.Disk.Faults.StallSyncs = true;
        cluster.KeepWriting(other, seconds: 15);
        Assert.NotSame(stuck, cluster.Leader);
        cluster.MustPut(other, "key", "1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stall_moves_leadership_unless_all_disks_share_it(bool isShared)
    {
        var cluster = Started(7, 3);
        cluster.Scheduler.RunFor(3 * electionTimeout);
        var leader = cluster.Leader!;
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.StallSyncs = isShared || node == leader;
        WriteTo(leader, "1");
        cluster.Scheduler.RunFor(1.5 * electionTimeout);
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.StallSyncs = false;
        cluster.Scheduler.RunFor(3 * electionTimeout);
        Assert.Equal(isShared, cluster.Leader == leader);
    }

    [Fact]
    [Reaches("node: stuck disk stops node")]
    public void D10_a_follower_whose_disk_is_stuck_stops_and_changes_nothing_for_the_others()
    {
        var cluster = Started(5, 3);
        var leader = cluster.Leader!;
        var term = leader.Loop!.Replica!.Raft.Term;
        var stuck = cluster.Nodes.First(node => node != leader);
        stuck.Disk.Faults.StallSyncs = true;
        for (var number = 0; number < 50; number++)
        {
            cluster.MustPut(leader, "key", $"{number}");
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(500));
        }

        Assert.IsType<DiskStuckException>(stuck.Failure);
        Assert.Equal(leader, cluster.Leader);
        Assert.Equal(term, leader.Loop!.Replica!.Raft.Term);
    }

    [Fact]
    public void D10_a_process_that_was_paused_does_not_blame_its_disk()
    {
        var cluster = Started(6, 1);
        var node = cluster.Nodes[0];
        WriteTo(node, "1");
        cluster.Scheduler.RunFor(TimeSpan.FromMicroseconds(50));
        node.Pause();
        cluster.Scheduler.RunFor(TimeSpan.FromMinutes(2));
        node.Resume();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.True(node.IsUp, node.Failure?.Message);
        cluster.MustPut(node, "key", "2");
    }

    private static void WriteTo(SimulatedNode node, string value) =>
        node.Requests.Write(new WriteCommand(new PutOperation(Bytes("key"), Bytes(value))), null, _ => { });
}
