using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Members;

public sealed class MajorityProofTests
{
    [Theory]
    [InlineData("killed")]
    [InlineData("without power")]
    [InlineData("paused")]
    [InlineData("stopping")]
    [InlineData("unable to write")]
    public void M13_a_follower_is_not_removed_right_after_the_other_one_failed(string failure)
    {
        var cluster = Started(1, 3);
        var leader = cluster.Leader!;
        SimulatedNode[] followers = [.. cluster.Nodes.Except([leader])];
        cluster.MustPut(leader, "before", "1");
        Fail(followers[0], failure);

        var answer = cluster.Change(leader, new RemoveMember(followers[1].Label));

        Assert.Equal(failure == "unable to write" ? LutraError.OutcomeUnknown : LutraError.ChangeRefused, answer.Error);
        Assert.Equal("1 2 3", cluster.Members());
        cluster.MustPut(leader, "after", "1");
    }

    [Fact]
    public void M13_a_follower_that_has_just_failed_is_removed_at_once()
    {
        var cluster = Started(2, 3);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        var start = cluster.Scheduler.Now;
        follower.PowerCut();
        cluster.MustChange(cluster.Leader!, new RemoveMember(follower.Label));
        Assert.InRange(cluster.Scheduler.Now - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void M13_the_answers_to_an_abandoned_change_do_not_prove_the_next_one()
    {
        var cluster = Started(3, 3);
        var leader = cluster.Leader!;
        SimulatedNode[] followers = [.. cluster.Nodes.Except([leader])];
        followers[0].Pause();
        Assert.NotNull(cluster.Change(leader, new RemoveMember(followers[1].Label)).Error);
        followers[0].Resume();
        Assert.True(cluster.Converge(Long));
        followers[0].PowerCut();
        Assert.Equal(LutraError.ChangeRefused, cluster.Change(leader, new RemoveMember(followers[1].Label)).Error);
    }

    [Fact]
    public void M10_a_learner_that_cannot_catch_up_does_not_delay_the_promotion_of_another()
    {
        foreach (var stuck in (int[])[3, 4])
        {
            var cluster = MemberWorld.Cluster(4, voters: 3, standby: 2);
            var (slow, healthy) = (cluster.Nodes[stuck], cluster.Nodes[7 - stuck]);
            slow.Start();
            Assert.True(cluster.Scheduler.RunUntil(() => slow.Loop?.Replica is not null, Long));
            slow.Disk.Faults.StallSyncs = true;
            healthy.Start();
            cluster.Becomes(stuck == 3 ? "1 2 3 4+ 5" : "1 2 3 4 5+");
        }
    }

    private static void Fail(SimulatedNode node, string failure)
    {
        switch (failure)
        {
            case "killed": node.Kill(); break;
            case "without power": node.PowerCut(); break;
            case "paused": node.Pause(); break;
            case "stopping": node.Loop!.Shutdown.HandOver(() => { }); break;
            default: node.Disk.Faults.StallSyncs = true; break;
        }
    }
}
