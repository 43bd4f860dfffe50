using Lutra.Node.Api.Handlers;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model.Reports;
using Lutra.Node.Tests.Members;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A disk that was reverted to an older copy has lost promises (pitfall D11). It waits for all other members.</summary>
public sealed class OlderCopyTests
{
    [Fact]
    public void D11_a_disk_that_lost_what_it_had_acknowledged_since_it_was_started_last_waits_and_catches_up()
    {
        var (cluster, follower, copy) = WithOlderCopy(1);
        PutBack(follower, copy);
        WaitsForAllMembers(cluster, follower, "its log ends at entry");
    }

    [Fact]
    public void D11_a_disk_that_was_put_back_to_before_its_last_start_waits_and_catches_up()
    {
        var cluster = Started(2, 3);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        cluster.MustPut(cluster.Leader!, "a", "1");
        follower.PowerCut();
        var copy = follower.Disk.Save();
        follower.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        PutBack(follower, copy);
        WaitsForAllMembers(cluster, follower, "that did not happen in this directory");
    }

    [Fact]
    public void D11_a_refused_copy_still_waits_after_a_restart_and_is_reported_until_the_member_is_back()
    {
        var (cluster, follower, copy) = WithOlderCopy(5);
        follower.Kill();
        var current = follower.Disk.Save();
        var (leader, third) = (cluster.Leader!, Third(cluster, follower));
        third.Kill();
        PutBack(follower, copy);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        follower.PowerCut();
        follower.Start();
        Assert.True(IsWaiting(follower));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(HasLogged(follower, $"run 'lutra member replace {follower.Label}'"));
        follower.Kill();
        third.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromMinutes(2));
        var report = Assert.Single(leader.Loop!.Formation.Guard.Refusals);
        Assert.Equal((RefusalKind.OlderCopy, follower.Label), (report.Kind, report.Label));

        PutBack(follower, current);
        cluster.MustPut(follower, "back", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Nodes, node => Assert.Empty(node.Loop!.Formation.Guard.Refusals));
    }

    [Fact]
    public void D11_a_copy_from_before_the_node_joined_is_refused()
    {
        var cluster = new SimulatedCluster(6, 3);
        var node = cluster.Nodes[2];
        node.Start();
        var copy = node.Disk.Save();
        cluster.Nodes[0].Start();
        cluster.Nodes[1].Start();
        Assert.True(cluster.ElectLeader(Long));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        PutBack(node, copy);
        Assert.True(cluster.Scheduler.RunUntil(() => !node.IsUp, Long));
        Assert.Contains("older copy", node.Failure!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void A_node_whose_identity_alone_is_from_before_it_joined_stops_and_the_others_go_on(int downSeconds)
    {
        var cluster = new SimulatedCluster(6, 3);
        var node = cluster.Nodes[2];
        node.Start();
        var identity = node.Disk.ReadAll(IdentityFile.Path);
        cluster.Nodes[0].Start();
        cluster.Nodes[1].Start();
        Assert.True(cluster.ElectLeader(Long));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        node.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(downSeconds));
        node.Disk.Plant(IdentityFile.Path, identity);
        node.Start();

        Assert.True(cluster.Scheduler.RunUntil(() => !node.IsUp, Long));
        Assert.Contains("older copy", node.Failure!.Message, StringComparison.Ordinal);
        Assert.All(cluster.Nodes.Take(2), other => Assert.False(IsWaiting(other)));
        Assert.True(cluster.ElectLeader(Long));
        cluster.MustPut(cluster.Leader!, "after", "1");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_copy_that_has_run_in_a_rehearsal_waits_despite_the_option_and_the_members_that_it_accuses_do_not(ulong seed)
    {
        var cluster = Started(seed, 3);
        var original = StopAndCopy();
        RunFrom(original);
        var rehearsed = StopAndCopy();
        RunFrom(original);

        var mistaken = cluster.Nodes.First(node => node != cluster.Leader);
        mistaken.Configure(options => options with { AcceptOlderCopy = true });
        PutBack(mistaken, rehearsed[mistaken]);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        Assert.Equal([mistaken], cluster.Nodes.Where(IsWaiting));
        Assert.True(HasLogged(mistaken, "cannot be merged"));
        cluster.MustPut(cluster.Leader!, "after", "1");

        Dictionary<SimulatedNode, SavedDisk> StopAndCopy()
        {
            foreach (var node in cluster.Nodes)
                node.PowerCut();
            return cluster.Nodes.ToDictionary(node => node, node => node.Disk.Save());
        }

        void RunFrom(Dictionary<SimulatedNode, SavedDisk> disks)
        {
            foreach (var node in cluster.Nodes)
                node.Disk.Restore(disks[node]);
            cluster.StartAll();
            Assert.True(cluster.ElectLeader(Long));
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        }
    }

    [Fact]
    public void A_member_that_cannot_store_or_read_its_evidence_is_not_taken_for_a_copy()
    {
        var cluster = Started(7, 3);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        follower.Kill();
        follower.Disk.Corrupt(EvidenceFile.Path, offsetBytes: 15, mask: 1);
        foreach (var isFull in (bool[])[false, true, false])
        {
            follower.Start();
            follower.Disk.Faults.QuotaBytes = isFull ? follower.Disk.UsedBytes : null;
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
            Assert.NotNull(follower.Loop?.Replica?.Raft.Leader);
            follower.PowerCut();
            follower.Disk.Faults.QuotaBytes = null;
        }

        Assert.Contains(follower.LogLines, line => line.Text.StartsWith("Ignoring the file 'evidence'", StringComparison.Ordinal));
        Assert.Contains(follower.LogLines, line => line.Text.StartsWith("Could not save the file 'evidence'", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_that_starts_more_often_than_its_history_holds_is_accepted_by_a_peer_that_missed_it()
    {
        var cluster = Started(8, 3);
        SimulatedNode[] followers = [.. cluster.Nodes.Where(node => node != cluster.Leader)];
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        followers[0].Kill();
        for (var start = 0; start < StartHistory.StartsMax + 2; start++)
        {
            followers[1].Kill();
            followers[1].Start();
            cluster.MustPut(followers[1], "start", $"{start}");
        }

        followers[0].Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.All(cluster.Nodes, node => Assert.NotNull(node.Loop?.Replica?.Raft.Leader));
    }

    [Fact]
    public void A_node_whose_log_was_deleted_waits_and_catches_up()
    {
        var (cluster, follower, _) = WithOlderCopy(1);
        follower.PowerCut();
        var identity = follower.Disk.ReadAll("identity");
        follower.Disk.Restore(new SimulatedDisk(cluster.Scheduler, "empty").Save());
        follower.Disk.Plant("identity", identity);
        follower.Start();
        WaitsForAllMembers(cluster, follower, "its log ends at entry 0");
    }

    [Fact]
    public void A_removed_node_is_told_that_it_was_removed_though_its_disk_is_an_older_copy()
    {
        var (cluster, follower, copy) = WithOlderCopy(4);
        cluster.MustChange(cluster.Leader!, new RemoveMember(follower.Label));
        Assert.True(cluster.Scheduler.RunUntil(() => !follower.IsUp, Long));
        PutBack(follower, copy);
        Assert.True(cluster.Scheduler.RunUntil(() => !follower.IsUp, Long), string.Join('\n', cluster.Nodes.SelectMany(each => each.LogLines)));
        Assert.Contains("was removed from the cluster", follower.Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_follower_that_was_only_cut_off_or_lost_its_power_is_let_in_again()
    {
        var cluster = Started(3, 3);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        for (var round = 0; round < 5; round++)
        {
            cluster.MustPut(cluster.Leader!, $"k{round}", "1");
            follower.PowerCut();
            follower.Start();
            Assert.True(cluster.Converge(Long));
            Assert.Equal("1", cluster.Get(follower, $"k{round}"));
        }
    }

    [Fact]
    public void The_option_continues_without_a_member_that_is_gone()
    {
        var (cluster, follower, copy) = WithOlderCopy(9);
        Third(cluster, follower).Kill();
        follower.Configure(options => options with { AcceptOlderCopy = true });
        PutBack(follower, copy);
        CatchesUp(cluster, follower);
        Assert.Equal("1", cluster.Get(follower, "k19"));
    }

    [Fact]
    public void A_copy_that_runs_elsewhere_does_not_take_the_place_of_a_member_that_is_down()
    {
        var (cluster, follower, copy) = WithOlderCopy(12);
        follower.Kill();
        follower.ListenAddress = "elsewhere:2379";
        PutBack(follower, copy);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(IsWaiting(follower));
        Assert.True(HasLogged(follower, "does not run at the member's address"));
    }

    [Fact]
    public void A_copy_catches_up_when_the_whole_cluster_has_moved()
    {
        var (cluster, follower, copy) = WithOlderCopy(13);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        foreach (var node in cluster.Nodes)
        {
            node.Kill();
            node.MoveTo($"new{node.Label}:2379");
            node.ListPeers(["new1:2379", "new2:2379", "new3:2379"]);
        }

        follower.Disk.Restore(copy);
        cluster.StartAll();
        CatchesUp(cluster, follower);
    }

    [Fact]
    public void A_known_loss_needs_the_option_once()
    {
        var (cluster, follower, _) = WithOlderCopy(10);
        var copies = cluster.Nodes.ToDictionary(node => node, node => node.Disk.Save());
        for (var key = 0; key < 20; key++)
            cluster.MustPut(follower, "lost", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        var evidence = cluster.Nodes.ToDictionary(node => node, node => node.Disk.ReadAll(EvidenceFile.Path));
        foreach (var node in cluster.Nodes)
        {
            node.Kill();
            node.Disk.Restore(copies[node]);
            node.Disk.Plant(EvidenceFile.Path, evidence[node]);
        }

        RestartAll(accepts: false);
        Assert.Null(cluster.Leader);
        Assert.Contains(cluster.Nodes, node => HasLogged(node, "were committed, but no member has them"));
        RestartAll(accepts: true);
        RestartAll(accepts: false);
        Assert.All(cluster.Nodes, node => Assert.Equal(("1", null), (cluster.Get(node, "k19"), cluster.Get(node, "lost"))));

        void RestartAll(bool accepts)
        {
            foreach (var node in cluster.Nodes)
            {
                node.Kill();
                node.Configure(options => options with { AcceptOlderCopy = accepts });
            }

            cluster.StartAll();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(25));
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(400)]
    [InlineData(800)]
    [InlineData(1500)]
    public void Machines_that_are_reverted_faster_than_they_catch_up_serve_again(int pauseMillis)
    {
        foreach (var seed in Search.Rounds(Tier.Pick(2, full: 100)))
        {
            var (cluster, follower, _) = WithOlderCopy((ulong)seed);
            var images = cluster.Nodes.ToDictionary(node => node, node => node.Disk.Save());
            cluster.MustPut(follower, "later", "1");
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
            foreach (var node in cluster.Nodes)
            {
                PutBack(node, images[node]);
                cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(pauseMillis));
            }

            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(20));
            Assert.All(cluster.Nodes, node => Assert.Equal("1", cluster.Get(node, "k19")));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_asks_a_member_that_has_joined_or_moved_since_it_was_made(bool moves)
    {
        var cluster = MemberWorld.Cluster(15, voters: 3, standby: 1);
        SimulatedNode[] followers = [.. cluster.Nodes.Take(3).Where(node => node != cluster.Leader)];
        var copy = followers[0].Disk.Save();
        if (moves)
        {
            followers[1].Kill();
            followers[1].MoveTo("n9:2379");
        }

        (moves ? followers[1] : cluster.Nodes[3]).Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        cluster.Becomes(moves ? "1 2 3" : "1 2 3 4");
        PutBack(followers[0], copy);
        CatchesUp(cluster, followers[0]);
    }

    [Fact]
    public void A_copy_waits_for_the_successor_of_a_replaced_member_and_not_for_that_member()
    {
        var cluster = MemberWorld.Cluster(15, voters: 3, standby: 1);
        var (leader, successor) = (cluster.Leader!, cluster.Nodes[3]);
        SimulatedNode[] followers = [.. cluster.Nodes.Take(3).Where(node => node != leader)];
        var copy = followers[0].Disk.Save();
        successor.Start();
        cluster.Becomes("1 2 3 4");
        followers[1].Kill();
        cluster.MustChange(leader, new RemoveMember(followers[1].Label));
        successor.Kill();

        PutBack(followers[0], copy);

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.True(IsWaiting(followers[0]));
        successor.Start();
        CatchesUp(cluster, followers[0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_waits_for_a_removed_member_only_until_the_removal_is_committed(bool isCommitted)
    {
        var (cluster, follower, copy) = WithOlderCopy(17);
        var (leader, removed) = (cluster.Leader!, Third(cluster, follower));
        var raft = leader.Loop!.Replica!.Raft;
        removed.Kill();
        leader.Requests.ChangeMembers(new RemoveMember(removed.Label), _ => { });
        Assert.True(cluster.Scheduler.RunUntil(
            () => raft.Configuration.Members.Length == 2 && (raft.ConfigurationIndex <= raft.Commit) == isCommitted, Long));

        PutBack(follower, copy);

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        Assert.Equal((isCommitted, !isCommitted), (HasLogged(follower, "has caught up"), IsWaiting(follower)));
    }

    [Fact]
    public void Voters_that_are_all_older_than_a_learner_say_how_to_continue()
    {
        var cluster = MemberWorld.Cluster(16, voters: 3, standby: 1);
        var learner = cluster.Nodes[3];
        cluster.MustChange(cluster.Leader!, new AddMember("n4:2379", "4", Promotion: MemberPromotion.Manual));
        learner.Start();
        cluster.Becomes("1 2 3 4+");
        var copies = cluster.Nodes.Take(3).ToDictionary(node => node, node => node.Disk.Save());
        cluster.MustPut(cluster.Leader!, "later", "1");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        foreach (var (node, copy) in copies)
        {
            node.Configure(options => options with { AcceptOlderCopy = true });
            PutBack(node, copy);
        }

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        Assert.Null(cluster.Leader);
        Assert.All(copies.Keys, node => Assert.True(HasLogged(node, "node 4, a learner, which cannot lead")));
        learner.Kill();
        CatchesUp(cluster, cluster.Nodes[0]);
    }

    /// <summary>Three nodes, and a copy of a follower's disk that is older than some of its acknowledgements.</summary>
    private static (SimulatedCluster Cluster, SimulatedNode Follower, SavedDisk Copy) WithOlderCopy(ulong seed)
    {
        var cluster = Started(seed, 3);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        cluster.MustPut(cluster.Leader!, "a", "1");
        var copy = follower.Disk.Save();
        for (var key = 0; key < 20; key++)
            cluster.MustPut(cluster.Leader!, $"k{key}", "1");
        Assert.True(cluster.Converge(Long));
        return (cluster, follower, copy);
    }

    private static void PutBack(SimulatedNode node, SavedDisk copy)
    {
        node.PowerCut();
        node.Disk.Restore(copy);
        node.Start();
    }

    private static SimulatedNode Third(SimulatedCluster cluster, SimulatedNode follower) =>
        cluster.Nodes.Single(node => node != follower && node != cluster.Leader);

    private static bool IsWaiting(SimulatedNode node) => node.Loop!.Formation.Guard.IsWithdrawn;

    private static bool HasLogged(SimulatedNode node, string text) =>
        node.LogLines.Any(line => line.Text.Contains(text, StringComparison.Ordinal));

    private static void WaitsForAllMembers(SimulatedCluster cluster, SimulatedNode node, string why)
    {
        var third = Third(cluster, node);
        third.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(12));
        Assert.True(HasLogged(node, why));
        Assert.Null(cluster.Leader);
        Assert.Contains("AcceptOlderCopy=true", cluster.Put(node, "through", "1")?.Message, StringComparison.Ordinal);
        var status = StatusReport.Status(node.Loop!, node.Options);
        Assert.Contains(status.Waiting, line => line.Contains("AcceptOlderCopy=true", StringComparison.Ordinal));
        third.Start();
        CatchesUp(cluster, node);

        // From now on it is a member like any other.
        third.Kill();
        node.PowerCut();
        node.Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal("1", cluster.Get(node, "a"));
    }

    private static void CatchesUp(SimulatedCluster cluster, SimulatedNode node)
    {
        Assert.True(cluster.Scheduler.RunUntil(() => HasLogged(node, "has caught up"), Long), string.Join('\n', node.LogLines));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        cluster.MustPut(node, "after", "1");
    }
}
