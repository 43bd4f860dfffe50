using Lutra.Node.Peers.Messages;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Members;

public sealed class JoiningTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    public void M10_a_node_with_join_becomes_a_learner_and_then_a_voter_by_itself(ulong seed, int voters)
    {
        var cluster = MemberWorld.Cluster(seed, voters, standby: 1);
        for (var number = 0; number < 50; number++)
            cluster.MustPut(cluster.Leader!, $"key {number}", $"{number}");
        var fourth = cluster.Nodes[^1];
        fourth.Start();
        cluster.Becomes(string.Join(' ', cluster.Nodes.Select(node => node.Label)));
        Assert.True(cluster.Converge(Long));
        Assert.Equal("49", cluster.Get(fourth, "key 49"));
    }

    [Fact]
    public void M12_a_new_node_follows_a_leader_whose_label_belonged_to_another_node_before()
    {
        // Found by seed 146 of the area "members".
        var cluster = MemberWorld.Cluster(146, voters: 3, standby: 1);
        var renewed = cluster.Nodes.First(node => node != cluster.Leader);
        renewed.Kill();
        renewed.Wipe();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        cluster.MustChange(cluster.Leader!, new ReplaceMember(renewed.Label));
        renewed.Start();
        cluster.Becomes("1 2 3");
        cluster.MustChange(cluster.Leader!, new MoveLeader(renewed.Label));
        cluster.Nodes[3].Start();
        cluster.Becomes("1 2 3 4");
        Assert.True(cluster.Converge(Long), cluster.Story());
    }

    [Fact]
    public void A_new_node_takes_over_the_tables_where_the_log_was_cut()
    {
        var cluster = MemberWorld.Cluster(3, voters: 3, standby: 1);
        for (var number = 0; number < 4000; number++)
            cluster.MustPut(cluster.Leader!, $"key {number}", new string('x', 300));
        cluster.Nodes[3].Start();
        cluster.Becomes("1 2 3 4");
        Assert.True(cluster.Converge(Long));
        Assert.Contains(cluster.Nodes[3].LogLines, line => line.Text.Contains("Installed a snapshot", StringComparison.Ordinal));
        Assert.Equal(new string('x', 300), cluster.Get(cluster.Nodes[3], "key 7"));
    }

    [Fact]
    public void Joining_again_after_a_restart_changes_nothing()
    {
        var cluster = MemberWorld.Cluster(4, voters: 3, standby: 1);
        var fourth = cluster.Nodes[3];
        for (var restart = 0; restart < 5; restart++)
        {
            fourth.Start();
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(300 * restart));
            fourth.PowerCut();
        }

        fourth.Start();
        cluster.Becomes("1 2 3 4");
        var index = cluster.Leader!.Loop!.Replica!.Raft.ConfigurationIndex;
        fourth.PowerCut();
        fourth.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(index, cluster.Leader!.Loop!.Replica!.Raft.ConfigurationIndex);
        Assert.Equal("1 2 3 4", cluster.Members());
    }

    [Fact]
    public void Without_join_it_stops_and_says_how_to()
    {
        var cluster = MemberWorld.Cluster(5, voters: 3, standby: 1, options => options with { Join = false });
        cluster.Nodes[3].Start();
        Assert.True(cluster.Scheduler.RunUntil(() => !cluster.Nodes[3].IsUp, Long));
        Assert.Contains("start it with Join=true", cluster.Nodes[3].Failure!.Message, StringComparison.Ordinal);
        Assert.Equal("1 2 3", cluster.Members());
    }

    [Fact]
    public void A_place_that_was_made_is_taken_without_join_and_before_that_blocks_nothing()
    {
        var cluster = MemberWorld.Cluster(6, voters: 3, standby: 1, options => options with { Join = false });
        cluster.MustChange(cluster.Nodes[1], new AddMember("n4:2379"));
        Assert.Equal("(n4:2379)+ 1 2 3", cluster.Members());
        cluster.Leader!.Kill();
        Assert.True(cluster.ElectLeader(Long));
        cluster.MustPut(cluster.Leader!, "name", "otter");
        foreach (var node in cluster.Nodes.Take(3).Where(node => !node.IsUp))
            node.Start();
        cluster.Nodes[3].Start();
        cluster.Becomes("1 2 3 4");
        Assert.Equal("otter", cluster.Get(cluster.Nodes[3], "name"));
    }

    [Fact]
    public void With_join_and_no_peers_a_node_waits_until_it_is_invited()
    {
        var cluster = MemberWorld.Cluster(7, voters: 3, standby: 1, options => options.Join ? options with { Peers = [] } : options);
        cluster.Nodes[3].Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal("1 2 3", cluster.Members());
        cluster.MustChange(cluster.Nodes[0], new AddMember("n4:2379", Label: "4"));
        cluster.Becomes("1 2 3 4");
    }

    [Fact]
    public void A_member_that_is_to_stay_a_learner_does_until_it_is_promoted()
    {
        var cluster = MemberWorld.Cluster(8, voters: 3, standby: 1);
        cluster.MustChange(cluster.Nodes[0], new AddMember("n4:2379", "4", Promotion: MemberPromotion.Manual));
        cluster.Nodes[3].Start();
        cluster.Becomes("1 2 3 4+");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal("1 2 3 4+", cluster.Members());
        Assert.True(cluster.MustChange(cluster.Nodes[3], new PromoteMember("4")).Changed);
        cluster.Becomes("1 2 3 4");
        Assert.False(cluster.MustChange(cluster.Nodes[3], new PromoteMember("4")).Changed);
    }

    [Fact]
    public void An_id_that_is_taken_stops_the_new_node_and_says_how_to_replace()
    {
        var cluster = MemberWorld.Cluster(9, voters: 3, standby: 0);
        var third = cluster.Nodes[2];
        third.Kill();
        third.Wipe();
        third.Start();
        Assert.True(cluster.Scheduler.RunUntil(() => !third.IsUp, Long));
        Assert.Contains("lutra member replace 3", third.Failure!.Message, StringComparison.Ordinal);
        cluster.MustChange(cluster.Nodes[0], new ReplaceMember("3"));
        Assert.Equal("(3)+ 1 2", cluster.Members());
        third.Start();
        cluster.Becomes("1 2 3");
        cluster.MustPut(third, "name", "otter");
    }

    [Theory]
    [InlineData(1, 1, false)]
    [InlineData(2, 3, false)]
    [InlineData(3, 3, true)]
    [Reaches("node: yielded to cluster")]
    public void A_node_alone_with_nothing_gives_way_to_the_cluster_that_takes_it_in(ulong seed, int voters, bool restarted)
    {
        var cluster = MemberWorld.Cluster(seed, voters, standby: 1, options => options.Join ? options with { Peers = [], Join = false } : options);
        var alone = cluster.Nodes[^1];
        alone.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        if (restarted)
        {
            alone.PowerCut();
            alone.Start();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        }

        Assert.Equal(Raft.RoleName.Leader, alone.Loop!.Replica!.Raft.Role);
        cluster.MustPut(cluster.Nodes[0], "name", "otter");
        cluster.MustChange(cluster.Nodes[0], new AddMember($"n{voters + 1}:2379", alone.Label));
        cluster.Becomes(string.Join(' ', cluster.Nodes.Select(node => node.Label)));
        Assert.Equal("otter", cluster.Get(alone, "name"));
        alone.PowerCut();
        alone.Start();
        Assert.True(cluster.Converge(Long));
        Assert.Equal("otter", cluster.Get(alone, "name"));
    }

    [Fact]
    public void A_node_alone_with_data_of_its_own_keeps_them_and_says_why()
    {
        var cluster = MemberWorld.Cluster(4, voters: 3, standby: 1, options => options.Join ? options with { Peers = [], Join = false } : options);
        var alone = cluster.Nodes[^1];
        alone.Start();
        Assert.True(cluster.Scheduler.RunUntil(() => alone.Loop?.Replica?.Raft.Role == Raft.RoleName.Leader, Long));
        cluster.MustPut(alone, "name", "mine");
        cluster.MustChange(cluster.Nodes[0], new AddMember("n4:2379", "4"));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal("mine", cluster.Get(alone, "name"));
        Assert.Contains(alone.LogLines, line => line.Text.Contains("Separate clusters cannot be merged", StringComparison.Ordinal));
        Assert.Equal("(4)+ 1 2 3", cluster.Members());
    }

    [Fact]
    public void A_request_to_be_taken_in_is_not_asked_again_on_the_nodes_behalf()
    {
        // Found by seed 201656: a delayed request added a removed member again.
        var cluster = MemberWorld.Cluster(5, voters: 3, standby: 0);
        var asked = cluster.Nodes.First(node => node != cluster.Leader);
        cluster.Network.Isolate(cluster.Leader!.Host);
        MemberChangeOutcome? answer = null;
        asked.Requests.ChangeMembers(new AdmitNode(new Raft.NodeId(77), "9", LabelGiven: true, "n9:2379", "n9:2379", asked.Loop!.Replica!.Raft.Commit), ended => answer = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => answer is not null, Long));
        Assert.Equal(LutraError.Unavailable, answer!.Error);
        cluster.Becomes("1 2 3");
    }

    [Fact]
    public void A_node_that_is_taken_in_again_before_it_has_gone_stays()
    {
        // Found by seed 1100721: a request to join reached the leader in two ways, the second time after the removal. The node stopped as a
        // voter.
        var cluster = MemberWorld.Cluster(6, voters: 3, standby: 1);
        var fourth = cluster.Nodes[3];
        fourth.Start();
        cluster.Becomes("1 2 3 4");
        var hello = fourth.Loop!.Formation.Hello;
        cluster.MustChange(cluster.Leader!, new RemoveMember("4"));
        // As if it had just asked.
        var now = cluster.Leader!.Loop!.Replica!.Raft.Commit;
        cluster.MustChange(cluster.Leader!, new AdmitNode(hello.Node, hello.Label, hello.LabelGiven, hello.PeerAddress, hello.ClientAddress, now));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.True(fourth.IsUp, $"{fourth.Failure}");
        cluster.Becomes("1 2 3 4");
        Assert.True(cluster.Converge(Long), cluster.Story());

        cluster.MustChange(cluster.Leader!, new RemoveMember("4"));
        Assert.True(cluster.Scheduler.RunUntil(() => !fourth.IsUp, Long));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Reaches("node: stale request to join refused")]
    public void M12_a_request_to_be_taken_in_from_before_the_removal_is_refused(bool restarts)
    {
        var cluster = MemberWorld.Cluster(7, voters: 3, standby: 1);
        var asked = cluster.Leader!.Loop!.Replica!.Raft.Commit;
        var fourth = cluster.Nodes[3];
        fourth.Start();
        cluster.Becomes("1 2 3 4");
        var hello = fourth.Loop!.Formation.Hello;
        cluster.MustChange(cluster.Leader!, new RemoveMember("4"));
        Assert.True(cluster.Scheduler.RunUntil(() => !fourth.IsUp, Long));
        foreach (var node in cluster.Nodes.Take(restarts ? 3 : 0))
        {
            node.PowerCut();
            node.Start();
        }

        Assert.True(cluster.ElectLeader(Long));
        MemberChangeOutcome? answer = null;
        var late = new AdmitNode(hello.Node, hello.Label, hello.LabelGiven, hello.PeerAddress, hello.ClientAddress, asked);
        cluster.Leader!.Requests.ChangeMembers(late, ended => answer = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => answer is not null, Long));
        Assert.Equal(LutraError.Unavailable, answer!.Error);
        cluster.Becomes("1 2 3");
    }
}
