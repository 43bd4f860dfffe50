using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Node.Tests.Members;

public sealed class AutoMembershipTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Scaling_with_a_simultaneous_rolling_restart_keeps_the_quorum(bool killsSurplus)
    {
        foreach (var seed in Search.Rounds(Tier.Pick(1, full: 100)))
        {
            var set = new StatefulSet((ulong)seed, 3) { RequiresQuorum = true };
            foreach (var replicas in (int[])[5, 3, 5])
            {
                set.Upgrade(replicas, killsSurplus);
                set.RequireHealthy();
            }

            Assert.Contains(set[5].LogLines, line => line.Text.Contains("moving its data aside", StringComparison.Ordinal));
            Assert.Contains("replaced/identity", set[5].Disk.Paths);
        }
    }

    [Fact]
    public void A_restarted_pod_is_not_ready_until_the_next_one_may_be_killed()
    {
        var set = new StatefulSet(1, 5) { Listed = 3 };
        set[3].Kill();
        set.Scale(3, kills: true);
        Assert.True(set.Cluster.Scheduler.RunUntil(() => StatefulSet.IsReady(set[3]), TimeSpan.FromMinutes(1)));
        set.RequiresQuorum = true;
        set.Restart(2, kills: true);
        set.RequireHealthy();
    }

    [Fact]
    public void Five_pods_that_stopped_one_by_one_start_again_as_three()
    {
        var set = new StatefulSet(9, 5) { Listed = 3 };
        for (var number = 1; number <= 5; number++)
        {
            set[number].Kill();
            set.Run(seconds: 10);
        }

        set.Scale(3);
        set.RequireHealthy();
    }

    [Fact]
    public void The_data_of_a_replaced_member_is_kept_until_its_space_is_needed()
    {
        var set = new StatefulSet(10, 4);
        set.Upgrade(3);
        set.RequireHealthy();
        set.Scale(4);
        set.RequireHealthy();
        Assert.Contains(set[4].Disk.Paths, path => path.StartsWith("replaced/log/", StringComparison.Ordinal));
        set[4].Disk.Faults.QuotaBytes = set[4].Disk.UsedBytes + 1000;
        set.Run(seconds: 1);
        Assert.DoesNotContain(set[4].Disk.Paths, path => path.StartsWith("replaced/", StringComparison.Ordinal));
    }

    [Fact]
    public void A_removed_node_rejoins_with_a_new_identity_despite_a_power_cut()
    {
        var set = new StatefulSet(10, 4);
        var removed = set[4].Loop!.Formation.Identity.Node;
        set.Upgrade(3);
        set.RequireHealthy();
        set.Scale(4);
        Assert.True(set.Cluster.Scheduler.RunUntil(() => set[4].Disk.Paths.Contains("removed"), TimeSpan.FromMinutes(1)));
        set[4].PowerCut();
        set.RequireHealthy();
        Assert.NotEqual(removed, set[4].Loop!.Formation.Identity.Node);
    }

    [Fact]
    public void Unlisted_pods_are_members_while_they_run()
    {
        var set = new StatefulSet(2, 3) { RequiresQuorum = true };
        set.Scale(7);
        set.Run(seconds: 20);
        set.RequireHealthy();
        set.Scale(3);
        set.RequireHealthy();
    }

    [Fact]
    public void Listed_pods_that_are_down_lose_their_votes_but_keep_their_data()
    {
        var set = new StatefulSet(3, 5);
        var identity = set[5].Loop!.Formation.Identity.Node;
        foreach (var (replicas, members) in ((int, string?)[])[(4, "1 2 3 4 5"), (3, "1 2 3 4+ 5+"), (2, "1 2 3 4+ 5+"), (5, null)])
        {
            set.Scale(replicas, kills: true);
            set.Run(seconds: 15);
            set.RequireHealthy(members);
        }

        Assert.Equal(identity, set[5].Loop!.Formation.Identity.Node);
    }

    [Fact]
    public void One_pod_grows_to_three_and_shrinks_again_once_the_list_says_so()
    {
        var set = new StatefulSet(4, 1);
        set.Scale(2);
        set.Run(seconds: 10);
        Assert.Contains("must include this node", Assert.Single(set[2].Loop!.Formation.Waiting), StringComparison.Ordinal);
        set.Scale(1, kills: true);
        set.Upgrade(3);
        set.RequireHealthy();

        set.Listed = 1;
        set.Restart(3, kills: false);
        set.Scale(1);
        set.RequireHealthy();
    }

    [Fact]
    public void A_cluster_that_was_created_without_the_option_replaces_a_minority_of_volumes()
    {
        var set = new StatefulSet(5, 5, isAutomatic: false) { IsAutomatic = true, RequiresQuorum = true };
        set.Restart(5, kills: false);
        set.LoseVolumes(1, 2);
        set.RequireHealthy();
    }

    [Theory]
    [InlineData(3, new[] { 1, 2 })]
    [InlineData(5, new[] { 1, 2, 3 })]
    public void A_majority_of_empty_pods_neither_votes_nor_creates_a_cluster(int replicas, int[] lost)
    {
        var set = new StatefulSet(6, 3);
        set.Scale(replicas);
        set.RequireHealthy();
        set.LoseVolumes(lost);
        set.Run(seconds: 30);
        Assert.Null(set.Cluster.Leader);
        Assert.All(lost, number => Assert.Contains("a majority must be up", Assert.Single(set[number].Loop!.Formation.Waiting), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, new[] { 1 })]
    [InlineData(7, new[] { 1, 2, 3 })]
    public void Empty_pods_that_list_only_each_other_rejoin_after_their_members_are_removed(int replicas, int[] lost)
    {
        foreach (var seed in Search.Rounds(Tier.Pick(1, full: 30)))
        {
            var set = new StatefulSet((ulong)seed, 3);
            set.Scale(replicas);
            set.RequireHealthy();
            set.Listed = lost.Length;
            set.LoseVolumes(lost);
            set.RequireHealthy();
        }
    }

    [Fact]
    public void Join_forbids_creating_a_cluster()
    {
        var cluster = new SimulatedCluster(7, 3, options => options with { AutoMembership = true, Join = true });
        cluster.StartAll();
        Assert.False(cluster.ElectLeader(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public void A_member_that_may_be_listed_under_another_name_is_not_removed()
    {
        var set = new StatefulSet(8, 3);
        foreach (var number in (int[])[1, 2])
        {
            set[number].Kill();
            set[number].ListPeers(["n1:2379", "n2:2379", "alias-of-n3:2379"]);
            set[number].Start();
        }

        set.Scale(2, kills: true);
        set.Run(seconds: 20);
        set.RequireHealthy("1 2 3");
    }

    [Fact]
    public void Random_changes_under_faults_end_in_one_healthy_cluster()
    {
        string[] faults = [KillFault.Title, PowerCutFault.Title, PartitionFault.Title, PauseFault.Title, BrokenConnectionsFault.Title, HandOverFault.Title, SlowDiskFault.Title, CrashPointFault.Title];
        foreach (var seed in Search.Rounds(Tier.Pick(1, full: 300)))
        {
            var random = new Random(seed);
            var set = new StatefulSet((ulong)seed, 3);
            for (var round = 0; round < 5; round++)
            {
                var replicas = random.Next(3, 6);
                set.Listed = random.Next(3, replicas + 1);
                if (replicas >= set.Replicas && random.Next(2) == 0)
                    set.LoseVolumes(random.Next(1, set.Replicas + 1));
                set.Scale(replicas, kills: true);
                set.Disturb(random.Next(1, 20), [.. faults.Where(_ => random.Next(2) == 0)]);
                set.Restart(replicas, kills: random.Next(2) == 0);
                set.RequireHealthy();
            }
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("cleartext,0123456789abcdef0123456789abcdef")]
    public void Unauthenticated_peers_are_refused(string? secret) => Assert.StartsWith(
        "AutoMembership needs authenticated peers",
        Assert.Single(new LutraNodeOptions { AutoMembership = true, Peers = ["localhost:2379"], PeerSecret = secret }.Errors()), StringComparison.Ordinal);
}
