using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Host;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Storage that pauses or is slow under all members at once.</summary>
public sealed class SharedPauseTests
{
    [Fact]
    public void A_pause_within_the_request_timeout_fails_no_write()
    {
        var cluster = Started(1, 3);
        cluster.StallAllDisks(true);
        var responses = cluster.KeepWriting(cluster.Leader!, seconds: 3.5);
        cluster.StallAllDisks(false);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(35, responses.Count(response => response.IsDone));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void In_a_long_pause_nodes_keep_their_leader_serve_reads_and_are_not_ready(int nodes)
    {
        var cluster = Started(2, nodes);
        var leader = cluster.Leader!;
        cluster.MustPut(leader, "key", "1");
        Assert.True(cluster.Converge(Long));
        var term = StatusOf(leader).Term;

        cluster.StallAllDisks(true);
        cluster.KeepWriting(leader, seconds: 35);
        Assert.All(cluster.Nodes, node => Assert.Equal("the disk of the log does not respond", StatusOf(node).Health));
        Assert.InRange(NodeReporter.Consensus(leader.Loop!, leader.Options)!.DiskStalledFor!.Value.TotalSeconds, 34, 36);
        Assert.All(cluster.Nodes, node => Assert.Equal("1", cluster.Get(node, "key")));

        cluster.StallAllDisks(false);
        Assert.All(cluster.KeepWriting(leader, seconds: 5), response => Assert.True(response.IsDone));
        Assert.All(cluster.Nodes.Select(StatusOf), status => Assert.Equal((term, "ok"), (status.Term, status.Health)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_whose_disk_pauses_first_and_resumes_last_does_not_stop(bool leads)
    {
        var cluster = Started(3, 3);
        var unlucky = cluster.Nodes.First(node => (node == cluster.Leader) == leads);
        var other = cluster.Nodes.First(node => node != unlucky);
        unlucky.Disk.Faults.StallSyncs = true;
        cluster.KeepWriting(other, seconds: 4);
        cluster.StallAllDisks(true);
        cluster.KeepWriting(other, seconds: 35);
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.StallSyncs = node == unlucky;
        cluster.KeepWriting(other, seconds: 4);
        cluster.StallAllDisks(false);
        Assert.Null(unlucky.Failure);
        Assert.True(cluster.Converge(Long));
        cluster.MustPut(unlucky, "key", "1");
    }

    [Fact]
    public void The_leader_stays_if_the_pause_spares_only_a_minority()
    {
        var cluster = Started(5, 3);
        var leader = cluster.Leader!;
        cluster.MustPut(leader, "key", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        cluster.StallAllDisks(true);
        cluster.Nodes.First(node => node != leader).Disk.Faults.StallSyncs = false;
        cluster.KeepWriting(leader, seconds: 35);
        Assert.Same(leader, cluster.Leader);
        Assert.All(cluster.Nodes, node => Assert.Equal("1", cluster.Get(node, "key")));
    }

    [Theory]
    [InlineData(3, 1.2)]
    [InlineData(5, 1.2)]
    [InlineData(3, 3)]
    public void Slow_disks_elect_a_leader_and_keep_it(int nodes, double syncSeconds)
    {
        foreach (var seed in Search.Rounds(Tier.Pick(3, full: 50), first: 1))
        {
            var cluster = Started((ulong)seed, nodes);
            Assert.True(cluster.Converge(Long));
            foreach (var node in cluster.Nodes)
                node.Disk.AddedLatency = TimeSpan.FromSeconds(syncSeconds);
            cluster.KeepWriting(cluster.Leader!, seconds: 3);
            cluster.Leader!.PowerCut();
            Assert.True(cluster.ElectLeader(Long), $"No leader with seed {seed}.");

            var leader = cluster.Leader!;
            var term = StatusOf(leader).Term;
            cluster.KeepWriting(leader, seconds: 10);
            Assert.Equal((term, "ok"), (StatusOf(leader).Term, StatusOf(leader).Health));
        }
    }

    [Fact]
    public void An_election_that_a_pause_interrupts_ends_soon_after_it()
    {
        var cluster = Started(4, 3);
        cluster.StallAllDisks(true);
        cluster.Leader!.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(35));
        cluster.StallAllDisks(false);
        Assert.True(cluster.ElectLeader(TimeSpan.FromSeconds(7)));
    }

    private static NodeStatus StatusOf(SimulatedNode node) => StatusReport.Status(node.Loop!, node.Options);
}
