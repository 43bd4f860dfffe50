using Lutra.Keyspace.Commands;
using Lutra.Node.Replica.Transfer;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Wrong bytes and unreadable sectors cost only what they hold.</summary>
public sealed class LastingDamageTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_notices_the_damaged_table_that_it_sends_and_the_follower_catches_up(bool isUnreadable)
    {
        var cluster = Started(1, 3, DamageFixture.Small);
        var (leader, away) = (cluster.Leader!, cluster.Nodes.First(node => node != cluster.Leader));
        away.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        DamageFixture.Fill(cluster);
        var path = DamageFixture.Damage(leader, "tables/", DamageFixture.ValueOf(0), isUnreadable);

        away.Start();

        Assert.True(cluster.Scheduler.RunUntil(() => !leader.Disk.Paths.Contains(path), Long));
        Assert.True(cluster.ElectLeader(Long) && cluster.Converge(Long));
        Assert.All(cluster.Nodes, node => Assert.Equal(DamageFixture.ValueOf(0), cluster.Get(node, "k00")));
    }

    [Fact]
    public void The_pause_after_a_failed_transfer_grows_with_its_size_and_with_each_failure()
    {
        var (backoff, member) = (new TransferBackoff(), new NodeId(1));
        backoff.Failed(member, sentBytes: 100_000_000, nowMillis: 0);
        Assert.Equal((true, false), (backoff.Delays(member, 1000), backoff.Delays(member, 2000)));
        backoff.Failed(member, sentBytes: 100_000_000, nowMillis: 0);
        Assert.Equal((true, false), (backoff.Delays(member, 2000), backoff.Delays(new NodeId(2), 0)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_of_a_quiet_cluster_drops_its_damaged_log(bool isFoundAtStart)
    {
        var cluster = Started(2, 3, options => options with { Tuning = options.Tuning with { ScrubPauseMillisMin = 1000 } });
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        for (var key = 1; key < 10; key++)
            cluster.MustPut(node, $"k{key}", DamageFixture.ValueOf(key));
        if (isFoundAtStart)
            DamageFixture.Flush(cluster);
        var path = DamageFixture.Damage(node, "log/", DamageFixture.ValueOf(3), isUnreadable: true);
        if (isFoundAtStart)
            DamageFixture.Restart(cluster, node);

        Assert.True(cluster.Scheduler.RunUntil(() => !node.Disk.Paths.Contains(path), Long));

        cluster.MustPut(node, "later", "1");
        DamageFixture.Restart(cluster, node);
        Assert.Equal(DamageFixture.ValueOf(3), cluster.Get(node, "k3"));
    }

    [Fact]
    public void A_single_node_refuses_a_write_whose_idempotency_key_may_be_in_a_damaged_block()
    {
        var cluster = Started(3, 1, DamageFixture.Small);
        var node = cluster.Leader!;
        for (var request = 0; request < 600; request++)
            cluster.Put(node, "k", "v", $"request {request:000}");
        DamageFixture.Flush(cluster);
        DamageFixture.Damage(node, "tables/", "request 300", isUnreadable: false);
        DamageFixture.Restart(cluster, node);

        Assert.False(cluster.Put(node, "k", "v", "request 300")!.IsDone);

        cluster.MustPut(node, "k", "new");
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(30, false)]
    public void A_single_node_survives_a_put_over_a_damaged_value_which_succeeds_if_that_is_a_blob(int key, bool isBlob)
    {
        var cluster = Started(3, 1, DamageFixture.Small);
        var node = cluster.Leader!;
        DamageFixture.Fill(cluster);
        DamageFixture.Damage(node, "tables/", DamageFixture.ValueOf(key), isUnreadable: false);
        DamageFixture.Restart(cluster, node);

        Assert.Equal(isBlob, cluster.Put(node, $"k{key:00}", "new")!.IsDone);

        DamageFixture.Restart(cluster, node);
        Assert.Equal(isBlob, cluster.Read(node, $"k{key:00}")!.IsDone);
        Assert.Equal(DamageFixture.ValueOf(50), cluster.Get(node, "k50"));
        cluster.MustPut(node, "k50", "new");
    }

    [Fact]
    public void A_single_node_refuses_a_large_deletion_that_is_the_first_to_meet_damage()
    {
        var cluster = WithLeasedKeys(damaged: "value 1400");
        var node = cluster.Leader!;

        Assert.False(TryWrite(cluster, new WriteCommand(new DeleteOperation(KeyRange.All))));

        cluster.MustPut(node, "later", "1");
        Assert.Equal("value 0", cluster.Get(node, "l0000"));
    }

    [Fact]
    public void A_single_node_keeps_a_lease_whose_keys_it_cannot_list_and_expires_the_others()
    {
        var cluster = WithLeasedKeys(damaged: "\u0007l0700");
        var node = cluster.Leader!;
        Assert.True(TryWrite(cluster, new GrantLeaseCommand(8, 10)));
        Assert.True(TryWrite(cluster, new WriteCommand(new PutOperation(Bytes("other"), Bytes("1"), 8))));

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(25));

        Assert.Contains(node.LogLines, line => line.Text.Contains("No other member has a copy", StringComparison.Ordinal));
        Assert.False(TryWrite(cluster, new RevokeLeaseCommand(7)));
        Assert.Equal(("value 0", null), (cluster.Get(node, "l0000"), cluster.Get(node, "other")));
        Assert.True(TryWrite(cluster, new WriteCommand(new DeleteOperation(KeyRange.All))));
    }

    [Fact]
    public void A_lease_that_cannot_expire_has_at_most_its_time_to_live_left()
    {
        var cluster = WithLeasedKeys(damaged: "\u0007l0700", ttlSeconds: 3);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(6));
        Assert.Equal(3, cluster.Leader!.Loop!.Replica!.State.Leases.Peek(7)?.RemainingSeconds);
    }

    [Fact]
    public void A_single_node_frees_other_blobs_beside_a_damaged_one()
    {
        var cluster = Started(3, 1, DamageFixture.Small);
        var node = cluster.Leader!;
        DamageFixture.Fill(cluster);
        cluster.MustPut(node, "live", "live" + DamageFixture.ValueOf(0));
        foreach (var table in "12")
        {
            cluster.MustPut(node, "dead", table + DamageFixture.ValueOf(0));
            DamageFixture.Flush(cluster);
        }

        DamageFixture.Damage(node, "tables/", "live" + DamageFixture.ValueOf(0), isUnreadable: false);
        var (dead, _) = DamageFixture.Find(node, "tables/", "2" + DamageFixture.ValueOf(0));
        cluster.MustPut(node, "dead", "");
        Assert.True(TryWrite(cluster, new CompactCommand(node.Loop!.Replica!.Keyspace.Revision)));

        node.Loop.Replica.Tables.MergeAll();

        Assert.True(cluster.Scheduler.RunUntil(() => !node.Disk.Paths.Contains(dead), Long));
        Assert.Contains(node.LogLines, line => line.Text.Contains("No other member has a copy", StringComparison.Ordinal));
    }

    private static SimulatedCluster WithLeasedKeys(string damaged, long ttlSeconds = 10)
    {
        var cluster = Started(3, 1, DamageFixture.Small);
        Assert.True(TryWrite(cluster, new GrantLeaseCommand(7, ttlSeconds)));
        foreach (var keys in Enumerable.Range(0, 1500).Chunk(100))
        {
            var puts = keys.Select(key => new PutOperation(Bytes($"l{key:0000}"), Bytes($"value {key}"), 7));
            Assert.True(TryWrite(cluster, new WriteCommand(new TransactionOperation([], [.. puts], []))));
        }

        DamageFixture.Flush(cluster);
        DamageFixture.Damage(cluster.Leader!, "tables/", damaged, isUnreadable: false);
        DamageFixture.Restart(cluster, cluster.Leader!);
        return cluster;
    }

    private static bool TryWrite(SimulatedCluster cluster, Command command)
    {
        Response? response = null;
        cluster.Leader!.Requests.Write(command, null, ended => response = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => response is not null, Long));
        return response!.IsDone;
    }
}
