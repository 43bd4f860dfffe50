using Lutra.Node.Replica.Latency;
using Lutra.Node.Replica.Placement;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Slowness;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Members;

/// <summary>When leadership moves because of slowness, and when it must not. The simulator's scripts check the clients' latency.</summary>
public sealed class SlowMemberTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData("link", 15)]
    [InlineData("link", 300)]
    [InlineData("pauses", 80)]
    [InlineData("pauses", 600)]
    public void A_slow_leader_hands_over_once_and_is_named_by_all(string cause, int millis)
    {
        var cluster = Started(seed: 1, nodes: 3);
        var (slow, term) = (cluster.Leader!, TermOf(cluster));
        if (cause == "link")
            cluster.DelayLinks(slow, Millis(millis));
        else
            cluster.Starve(slow, Millis(millis));
        cluster.Scheduler.RunFor(Soon);
        Assert.NotSame(slow, cluster.Leader);
        Assert.Single(slow.LogLines, line => line.Text.Contains("This node reaches 2, and a majority in", StringComparison.Ordinal));

        cluster.Scheduler.RunFor(Soon);
        Assert.Equal(term + 1, TermOf(cluster));
        Assert.All(cluster.Nodes, node => Assert.Equal([$"{slow.Label} {cause}"], NamedBy(node)));
        Assert.Equal([slow], cluster.Nodes.Where(node => MonitorOf(node).IsDegraded));
    }

    [Fact]
    public void A_leader_under_a_CPU_limit_hands_over_to_another_zone()
    {
        var cluster = Started(seed: 9, nodes: 3);
        var term = TermOf(cluster);
        foreach (var node in cluster.Nodes)
            cluster.DelayLinks(node, Millis(5));
        cluster.Starve(cluster.Leader!, Millis(80));
        cluster.Scheduler.RunFor(Soon);
        Assert.Equal(term + 1, TermOf(cluster));
    }

    [Fact]
    public void A_follower_that_keeps_pausing_for_seconds_is_named()
    {
        var cluster = Started(seed: 10, nodes: 3);
        var slow = FollowerOf(cluster);
        cluster.Starve(slow, Millis(2000));
        cluster.Scheduler.RunFor(2 * Soon);
        Assert.Equal([$"{slow.Label} pauses"], NamedBy(cluster.Leader!));
    }

    [Fact]
    public void Of_five_voters_the_successor_is_not_one_that_is_only_less_slow()
    {
        var position = new Position(Reach: 4, Millis: 300, LoadMillis: 0);
        var lessSlow = new Candidate(new(1), Priority: 0, Matched: new(9))
        {
            IsStable = true,
            IsCaughtUp = true,
            HasRoom = true,
            HasBeenBetter = true,
            Position = position with { Millis = 50 },
        };
        var healthy = lessSlow with { Node = new(2), Matched = new(8), Position = position with { Millis = 1 } };
        Assert.Equal(healthy.Node, LeadershipPolicy.Improve(priority: 0, position, [lessSlow, healthy])?.To);
    }

    [Fact]
    public void A_slow_disk_is_named()
    {
        var cluster = Started(seed: 2, nodes: 3);
        var slow = FollowerOf(cluster);
        slow.Disk.LatencyMax = Millis(200);
        using var writes = new SteadyWrites(cluster.Scheduler, cluster.Leader!) { BytesPerMillisecond = 20 };
        cluster.Scheduler.RunFor(2 * Soon);
        Assert.Equal([$"{slow.Label} disk"], NamedBy(cluster.Leader!));
    }

    [Theory]
    [InlineData("all links")]
    [InlineData("all pause")]
    [InlineData("distant zone")]
    [InlineData("single pauses")]
    [InlineData("brief delay")]
    [InlineData("busy leader")]
    [InlineData("dead follower")]
    public void Leadership_stays_and_nobody_is_named(string situation)
    {
        var cluster = Started(seed: 3, nodes: 3);
        cluster.Scheduler.RunFor(Soon);
        var (leader, term) = (cluster.Leader!, TermOf(cluster));
        Begin(situation, cluster, leader);
        Assert.False(cluster.Scheduler.RunUntil(() => MonitorOf(leader).SlowMembers.Any(), Long));
        Assert.Equal(term, TermOf(cluster));
    }

    [Fact]
    public void An_operators_transfer_to_a_healthy_member_stands()
    {
        var cluster = Started(seed: 4, nodes: 3);
        var (chosen, loop) = (FollowerOf(cluster), cluster.Leader!.Loop!);
        cluster.DelayLinks(chosen, Millis(3));
        loop.Post(() => loop.Replica!.Raft.TransferLeadership(chosen.Loop!.Replica!.Raft.Id));
        cluster.Scheduler.RunFor(Long);
        Assert.Same(chosen, cluster.Leader);
    }

    [Fact]
    public void A_preferred_node_leads_only_while_it_is_not_slow()
    {
        var cluster = Started(seed: 5, nodes: 3, options => options with { LeaderPriority = options.Label == "1" ? 1 : 0 });
        cluster.Scheduler.RunFor(Long);
        var term = TermOf(cluster);
        cluster.DelayLinks(cluster.Nodes[0], Millis(100));
        cluster.Scheduler.RunFor(Long);
        Assert.Equal(term + 1, TermOf(cluster));

        cluster.Network.ClearSlowness();
        cluster.Scheduler.RunFor(Soon);
        Assert.Same(cluster.Nodes[0], cluster.Leader);
        Assert.False(MonitorOf(cluster.Nodes[0]).IsDegraded);
    }

    [Fact]
    [FullTier]
    public void Slowness_that_follows_the_leader_moves_it_less_and_less_often()
    {
        var cluster = Started(seed: 6, nodes: 3);
        var term = TermOf(cluster);
        for (var second = 0; second < 300; second++)
        {
            cluster.Network.ClearSlowness();
            cluster.DelayLinks(cluster.Leader ?? cluster.Nodes[0], Millis(50));
            cluster.Scheduler.RunFor(Millis(1000));
        }

        Assert.InRange(TermOf(cluster) - term, 3ul, 16ul);
    }

    [Fact]
    public void Without_the_option_a_slow_leader_is_only_named()
    {
        var cluster = Started(seed: 7, nodes: 3, options => options with { AvoidSlowNodes = false });
        var slow = cluster.Leader!;
        cluster.DelayLinks(slow, Millis(100));
        cluster.Scheduler.RunFor(Long);
        Assert.Same(slow, cluster.Leader);
        Assert.Single(NamedBy(slow));
        Assert.False(MonitorOf(slow).IsDegraded);
    }

    [Fact]
    public void A_node_with_a_negative_priority_may_be_far_away_but_not_cut_off()
    {
        var cluster = Started(seed: 8, nodes: 3, options => options with { LeaderPriority = options.Label == "1" ? -1 : 0 });
        cluster.DelayLinks(cluster.Nodes[0], Millis(40));
        cluster.Scheduler.RunFor(Long);
        Assert.Empty(cluster.Nodes.SelectMany(NamedBy));

        cluster.Network.Isolate(cluster.Nodes[0].Host);
        cluster.Scheduler.RunFor(Soon);
        Assert.True(MonitorOf(cluster.Nodes[0]).IsDegraded);
    }

    private static void Begin(string situation, SimulatedCluster cluster, SimulatedNode leader)
    {
        switch (situation)
        {
            case "all links":
                foreach (var node in cluster.Nodes)
                    cluster.DelayLinks(node, Millis(100));
                break;
            case "all pause":
                foreach (var (number, node) in cluster.Nodes.Index())
                    cluster.Starve(node, Millis(190 + (10 * number)));
                break;
            case "distant zone":
                cluster.DelayLinks(leader, Millis(5));
                break;
            case "single pauses":
                for (var millis = 0; millis < Long.TotalMilliseconds; millis += 4000)
                {
                    cluster.Scheduler.After(Millis(millis), leader.Pause);
                    cluster.Scheduler.After(Millis(millis + 700), leader.Resume);
                }

                break;
            case "brief delay":
                cluster.DelayLinks(leader, Millis(100));
                cluster.Scheduler.After(Millis(3000), cluster.Network.ClearSlowness);
                break;
            case "busy leader":
                leader.Process!.Slow(stage => stage == leader.Loop || SlowStageFault.IsOnPool(stage), Millis(60), Long);
                break;
            default:
                FollowerOf(cluster).Kill();
                break;
        }
    }

    private static TimeSpan Millis(int millis) => TimeSpan.FromMilliseconds(millis);

    private static SimulatedNode FollowerOf(SimulatedCluster cluster) => cluster.Nodes.First(node => node != cluster.Leader);

    private static ulong TermOf(SimulatedCluster cluster) => cluster.Nodes.Max(node => node.Loop?.Replica?.Raft.Term.Value ?? 0);

    private static LatencyMonitor MonitorOf(SimulatedNode node) => node.Loop!.Replica!.Latency;

    private static IEnumerable<string> NamedBy(SimulatedNode node) => MonitorOf(node).SlowMembers.Select(one => $"{one.Name} {one.Cause}");
}
