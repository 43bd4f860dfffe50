using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Members;

/// <summary>Node 1 is the last resort, and node 3 is preferred.</summary>
public sealed class LeaderPriorityTests
{
    private readonly SimulatedCluster cluster = Started(1, 3, options => options with { LeaderPriority = options.Label[0] - '2' });

    public LeaderPriorityTests() => RequireLeader(Preferred);

    private SimulatedNode LastResort => cluster.Nodes[0];

    private SimulatedNode Ordinary => cluster.Nodes[1];

    private SimulatedNode Preferred => cluster.Nodes[2];

    private ulong Term => LastResort.Loop!.Replica!.Raft.Term.Value;

    [Fact]
    public void The_running_voter_with_the_highest_priority_leads()
    {
        Preferred.Kill();
        RequireLeader(Ordinary);
        Preferred.Start();
        RequireLeader(Preferred);
    }

    [Fact]
    public void The_last_resort_leads_while_nobody_else_can()
    {
        Ordinary.Kill();
        cluster.MustPut(Preferred, "key", "value");
        Preferred.Kill();
        Ordinary.Start();
        Assert.True(cluster.ElectLeader(Long));
        Assert.Same(LastResort, cluster.Leader);
        RequireLeader(Ordinary);
    }

    [Fact]
    public void A_stopping_leader_picks_its_successor_by_priority_and_does_not_lead_again()
    {
        var before = Term;
        var loop = Preferred.Loop!;
        loop.Post(() => loop.Shutdown.HandOver(() => { }));
        RequireLeader(Ordinary);
        Assert.Equal(before + 1, Term);
    }

    [Fact]
    public void A_preferred_node_that_crashes_whenever_it_leads_is_tried_less_and_less_often()
    {
        var (crashes, end) = (0, cluster.Scheduler.Now + TimeSpan.FromMinutes(5));
        for (; cluster.Scheduler.RunUntil(() => cluster.Leader == Preferred, end - cluster.Scheduler.Now); crashes++)
        {
            Preferred.Kill();
            Assert.True(cluster.ElectLeader(Long));
            Preferred.Start();
        }

        Assert.InRange(crashes, 3, 7);
    }

    private void RequireLeader(SimulatedNode node)
    {
        cluster.Scheduler.RunFor(Long);
        Assert.Same(node, cluster.Leader);
        var term = Term;
        cluster.Scheduler.RunFor(Long);
        Assert.Equal(term, Term);
    }
}
