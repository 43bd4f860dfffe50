using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Host;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Leases;
using Lutra.Node.Tests.Cluster;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Leases;

/// <summary>Leases on whole nodes and virtual time: they never expire early, and always expire in the end, whoever leads.</summary>
public sealed class LeaseTests
{
    [Fact]
    public void A_lease_that_nobody_keeps_alive_ends_and_takes_its_keys_along()
    {
        var cluster = Started(seed: 1, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 5);
        PutWithLease(cluster, "held", lease: 7);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(4));
        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        Assert.Null(cluster.Get(cluster.Leader!, "held"));
        Assert.Equal(LutraError.LeaseNotFound, Ask(cluster, cluster.Leader!, 7, renews: true).Error);
    }

    [Fact]
    public void Leases_are_renewed_while_all_disks_pause_and_abandoned_ones_end_afterwards()
    {
        var cluster = Started(seed: 2, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 5);
        Grant(cluster, lease: 8, ttlSeconds: 5);
        PutWithLease(cluster, "held", lease: 7);
        PutWithLease(cluster, "abandoned", lease: 8);
        cluster.StallAllDisks(true);
        for (var round = 0; round < 12; round++)
        {
            cluster.KeepWriting(cluster.Leader!, seconds: 3);
            Assert.Equal(LeaseAnswer.Left(5, 5), Ask(cluster, cluster.Nodes[round % 3], 7, renews: true));
        }

        cluster.StallAllDisks(false);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
        Assert.Null(cluster.Get(cluster.Leader!, "abandoned"));
    }

    [Fact]
    public void A_lease_that_is_kept_alive_through_any_node_lives_on()
    {
        var cluster = Started(seed: 2, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 5);
        PutWithLease(cluster, "held", lease: 7);
        for (var round = 0; round < 20; round++)
        {
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
            Assert.Equal(LeaseAnswer.Left(5, 5), Ask(cluster, cluster.Nodes[round % 3], 7, renews: true));
        }

        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
        Assert.Equal(5, Ask(cluster, cluster.Nodes[0], 7, renews: false).TtlSeconds);
    }

    [Fact]
    public void K03_a_new_leader_counts_from_the_full_time_and_a_change_of_leader_makes_no_lease_immortal()
    {
        var cluster = Started(seed: 3, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 10);
        PutWithLease(cluster, "held", lease: 7);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal(LutraError.LeaseExists, Write(cluster, new GrantLeaseCommand(7, 10)).Error);
        ChangeLeader(cluster);
        var elected = cluster.Scheduler.Now;

        // Longer than the remaining time, and shorter than the full time.
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Get(cluster.Leader!, "held") is null, TimeSpan.FromSeconds(4)), $"elected at {elected}");
    }

    [Fact]
    public void What_a_long_lease_has_left_outlives_its_leader()
    {
        var cluster = Started(seed: 4, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 600);
        PutWithLease(cluster, "held", lease: 7);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(400));
        ChangeLeader(cluster);
        var left = Ask(cluster, cluster.Leader!, 7, renews: false).RemainingSeconds;
        Assert.InRange(left, 180, 270);

        // A renewal is in the log before it is acknowledged, so the next leader knows it.
        Assert.Equal(600, Ask(cluster, cluster.Nodes[0], 7, renews: true).RemainingSeconds);
        ChangeLeader(cluster);
        Assert.InRange(Ask(cluster, cluster.Leader!, 7, renews: false).RemainingSeconds, 590, 600);
    }

    [Fact]
    public void K03_C05_a_leader_that_is_cut_off_renews_nothing_and_what_it_finds_expired_is_void()
    {
        var cluster = Started(seed: 5, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 4);
        var old = cluster.Leader!;
        PutWithLease(cluster, "held", lease: 7);
        cluster.Network.Isolate(old.Host);
        var answer = default(LeaseAnswer?);
        old.Loop!.Post(new Question(7, renews: true, given => answer = given));
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.Any(node => node != old && node.Loop!.Replica!.Raft is { Role: Raft.RoleName.Leader, CommittedInTerm: true }), Long));
        Assert.NotEqual(LeaseAnswer.Left(4, 4), answer);
        cluster.Network.HealAll();
        Assert.True(cluster.Converge(Long));
        var position = Write(cluster, new RevokeLeaseCommand(7, Term: 1));
        Assert.Equal(LutraError.InvalidArgument, position.Error);
    }

    [Fact]
    [Reaches("node: many leases end at once")]
    public void A_mass_expiry_leaves_room_for_writes()
    {
        var cluster = Started(seed: 6, nodes: 1);
        for (var lease = 1; lease <= 3000; lease++)
            Grant(cluster, lease, ttlSeconds: 30);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(29));
        var slowest = TimeSpan.Zero;
        for (var write = 0; write < 300; write++)
        {
            var began = cluster.Scheduler.Now;
            cluster.MustPut(cluster.Leader!, "key", $"{write}");
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, (cluster.Scheduler.Now - began).Ticks));
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(20));
        }

        using var view = cluster.Leader!.Loop!.Replica!.Keyspace.Pin();
        Assert.Empty(view.Leases(0, 10));
        Assert.True(slowest < TimeSpan.FromMilliseconds(200), $"{slowest}");
    }

    [Fact]
    public void A_lease_that_runs_out_while_the_cluster_is_said_to_be_corrupt_ends_after_that()
    {
        var cluster = Started(seed: 8, nodes: 3);
        const int leases = 2000;
        var corrupt = new Alarm(1, AlarmKind.Corrupt);
        for (var lease = 1; lease <= leases; lease++)
            Grant(cluster, lease, ttlSeconds: 30);

        // Raises the alarm while leases expire, a little later each time, so that some expiries come after it in the log.
        Assert.True(cluster.Scheduler.RunUntil(() => Left() < leases, Long));
        for (var round = 0; Left() > 0; round++)
        {
            Assert.True(Write(cluster, new AlarmCommand(corrupt, Raises: true)).IsDone);
            var left = Left();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
            Assert.Equal(left, Left());
            Assert.True(Write(cluster, new AlarmCommand(corrupt, Raises: false)).IsDone);
            if (left > 0)
                Assert.True(cluster.Scheduler.RunUntil(() => Left() < left, Long));
            cluster.Scheduler.RunFor(TimeSpan.FromMicroseconds(50 * round));
        }

        long Left() => cluster.Leader!.Loop!.Replica!.Keyspace.Counts.Leases;
    }

    [Fact]
    public void Leases_survive_power_cuts_and_end_after_them()
    {
        var cluster = Started(seed: 7, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 5);
        PutWithLease(cluster, "held", lease: 7);
        foreach (var node in cluster.Nodes)
            node.PowerCut();
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(Long));
        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(8));
        Assert.Null(cluster.Get(cluster.Leader!, "held"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Renewals_are_answered_while_no_node_applies(bool isCheckpointed)
    {
        var cluster = AtCurrentLevel(seed: 9, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 5);
        PutWithLease(cluster, "held", lease: 7);
        if (isCheckpointed)
            HandOver(cluster, TimeSpan.FromSeconds(2));
        foreach (var node in cluster.Nodes)
            node.Process!.Slow(SlowStageFault.IsApplier, Long, Long);
        cluster.Leader!.Requests.Write(new GrantLeaseCommand(8, 5), idempotencyKey: null, _ => { });
        for (var round = 0; round < 16; round++)
        {
            // This one waits for the applier, in the same batch.
            cluster.Nodes[round % 3].Loop!.Post(new Question(8, renews: true, _ => { }));
            var asked = cluster.Scheduler.Now;
            Assert.Equal(LeaseAnswer.Left(5, 5), Ask(cluster, cluster.Nodes[round % 3], 7, renews: true));
            Assert.InRange((cluster.Scheduler.Now - asked).TotalMilliseconds, 0, 500);
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        }

        Assert.Equal("x", cluster.Get(cluster.Leader!, "held"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_sees_a_grant_or_revocation_that_the_leader_has_not_applied(bool isRevoked)
    {
        var cluster = Started(seed: 10, nodes: 3);
        if (isRevoked)
            Grant(cluster, lease: 7, ttlSeconds: 20);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        cluster.Leader!.Process!.Slow(SlowStageFault.IsApplier, Long, TimeSpan.FromSeconds(2));
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        Assert.True(Write(cluster, isRevoked ? new RevokeLeaseCommand(7) : new GrantLeaseCommand(7, 20), follower).IsDone);
        Assert.Equal(isRevoked ? LeaseAnswer.NotFound(7) : LeaseAnswer.Left(20, 20), Ask(cluster, follower, 7, renews: true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Expiry_waits_for_a_renewal_behind_a_blocked_thread_pool_but_not_forever(bool onLeader)
    {
        var cluster = Started(seed: 11, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 3);
        PutWithLease(cluster, "held", lease: 7);
        var blocked = cluster.Nodes.First(node => node == cluster.Leader == onLeader);
        blocked.Process!.Slow(SlowStageFault.IsOnPool, Long, TimeSpan.FromSeconds(10));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10.5));
        Assert.Equal(LeaseAnswer.Left(3, 3), Ask(cluster, blocked, 7, renews: true));

        blocked.Process.Slow(SlowStageFault.IsOnPool, TimeSpan.FromHours(1), TimeSpan.FromHours(1));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(64));
        Assert.Null(cluster.Get(cluster.Leader!, "held"));
    }

    [Theory]
    [InlineData(3000)]
    [InlineData(3030)]
    [InlineData(3060)]
    [InlineData(3090)]
    public void A_renewal_wins_against_the_tick_of_the_same_step(int afterMillis)
    {
        var cluster = Started(seed: 11, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 3);
        cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(afterMillis));

        cluster.Leader!.Loop!.Tick();
        Assert.Equal(LeaseAnswer.Left(3, 3), Ask(cluster, cluster.Leader, 7, renews: true));
    }

    [Theory]
    [InlineData(600)]
    [InlineData(4000)]
    public void With_short_terms_an_abandoned_lease_expires_and_a_renewed_one_does_not(int termMillis)
    {
        var cluster = AtCurrentLevel(seed: 12, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 6);
        Grant(cluster, lease: 8, ttlSeconds: 6);
        for (var millis = termMillis; millis <= 20_000; millis += termMillis)
        {
            HandOver(cluster, TimeSpan.FromMilliseconds(termMillis));
            Assert.Equal(LeaseAnswer.Left(6, 6), Ask(cluster, cluster.Leader!, 8, renews: true));
            if (millis is < 5500 or >= 8000)
                Assert.Equal(millis >= 8000, Ask(cluster, cluster.Leader!, 7, renews: false).Error == LutraError.LeaseNotFound);
        }
    }

    [Fact]
    public void An_abandoned_lease_expires_on_a_node_that_keeps_restarting()
    {
        var cluster = AtCurrentLevel(seed: 13, nodes: 1);
        Grant(cluster, lease: 7, ttlSeconds: 6);
        for (var restart = 0; restart < 4; restart++)
        {
            cluster.Nodes[0].Kill();
            cluster.Nodes[0].Start();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        }

        Assert.Equal(LeaseAnswer.NotFound(7), Ask(cluster, cluster.Leader!, 7, renews: false));
    }

    [Fact]
    [Reaches("node: lease renewed through the log")]
    public void A_new_leader_does_not_count_from_a_checkpoint_whose_reset_it_has_not_applied()
    {
        var cluster = AtCurrentLevel(seed: 14, nodes: 3);
        Grant(cluster, lease: 7, ttlSeconds: 10);
        HandOver(cluster, TimeSpan.FromSeconds(9));
        foreach (var node in cluster.Nodes)
            node.Process!.Slow(SlowStageFault.IsApplier, Long, TimeSpan.FromSeconds(4));
        Assert.Equal(LeaseAnswer.Left(10, 10), Ask(cluster, cluster.Leader!, 7, renews: true));
        HandOver(cluster, TimeSpan.FromSeconds(9));
        Assert.Equal(LeaseAnswer.Left(10, 10), Ask(cluster, cluster.Leader!, 7, renews: true));
    }

    [Fact]
    public void A_renewal_at_any_step_of_a_checkpoint_is_known_to_every_possible_leader()
    {
        var cluster = AtCurrentLevel(seed: 15, nodes: 3);
        var leader = cluster.Leader!;
        var raft = leader.Loop!.Replica!.Raft;
        Grant(cluster, lease: 7, ttlSeconds: 600);
        for (var steps = 0; steps < 30; steps++)
        {
            var last = raft.Last;
            Assert.True(cluster.Scheduler.RunUntil(() => raft.Last != last, TimeSpan.FromMinutes(2)), "No checkpoint was proposed.");
            var remaining = steps;
            cluster.Scheduler.RunUntil(() => remaining-- == 0, Long);

            Assert.Equal(LeaseAnswer.Left(600, 600), Ask(cluster, leader, 7, renews: true));
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
            foreach (var replica in cluster.Nodes.Select(node => node.Loop!.Replica!))
            {
                using var view = replica.Keyspace.Pin();
                Assert.InRange(replica.State.Leases.InheritedMillisOf(view.Lease(7)!.Value), 598_000, 600_000);
            }
        }
    }

    [Fact]
    public void Large_leases_expire_in_turn_while_puts_and_a_small_expiry_pass_them()
    {
        var cluster = WithLargeLeases();
        var (leader, replica) = (cluster.Leader!, cluster.Leader!.Loop!.Replica!);
        Grant(cluster, lease: 99, ttlSeconds: 5);
        PutWithLease(cluster, "small", lease: 99);
        leader.Process!.Slow(SlowStageFault.IsApplier, TimeSpan.FromMilliseconds(200), Long);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(6));

        Assert.Null(cluster.Get(leader, "small"));
        cluster.MustPut(leader, "name", "otter");
        Assert.InRange(NodeReporter.Consensus(leader.Loop!, leader.Options)!.PacedExpiries, 5, 19);
        Assert.True(cluster.Scheduler.RunUntil(() => replica.Keyspace.Counts == (1, 0), Long));
    }

    [Fact]
    public void Expiries_wait_for_a_slow_follower_and_spare_leases_that_were_renewed_or_replaced_meanwhile()
    {
        var cluster = WithLargeLeases();
        var (leader, replica) = (cluster.Leader!, cluster.Leader!.Loop!.Replica!);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        cluster.Nodes.First(node => node != leader).Process!.Slow(SlowStageFault.IsApplier, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(3));
        cluster.MustPut(leader, "name", "otter");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2.5));
        Assert.Equal(19, replica.State.Leases.PacedExpiries);

        Assert.Equal(LeaseAnswer.Left(5, 5), Ask(cluster, leader, 10, renews: true));
        Assert.True(Write(cluster, new RevokeLeaseCommand(11)).IsDone);
        Grant(cluster, lease: 11, ttlSeconds: 5);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(4.5));
        Assert.Equal(2, replica.Keyspace.Counts.Leases);
        Assert.True(cluster.Scheduler.RunUntil(() => replica.Keyspace.Counts.Leases == 0, Long));
    }

    [Fact]
    public void Leases_expire_although_their_size_cannot_be_read()
    {
        var cluster = WithLargeLeases();
        cluster.Leader!.Process!.Slow(stage => stage is ExpiryEstimator, 2 * Long, 2 * Long);
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Leader.Loop!.Replica!.Keyspace.Counts.Leases == 0, Long));
    }

    /// <summary>The leases 1 to 20 expire in 5 seconds, and each fills the window.</summary>
    private static SimulatedCluster WithLargeLeases()
    {
        var cluster = Started(seed: 1, nodes: 3, options => options with { Tuning = options.Tuning with { Leases = new() { RevokingCostMax = 300 } } });
        foreach (var lease in Enumerable.Range(1, 20))
        {
            Grant(cluster, lease, ttlSeconds: 5);
            var puts = Enumerable.Range(0, 40).Select(key => new PutOperation(Bytes($"{lease}/{key}"), default, lease));
            Assert.True(Write(cluster, new WriteCommand(new TransactionOperation([], [.. puts], []))).IsDone);
        }

        return cluster;
    }

    private static SimulatedCluster AtCurrentLevel(ulong seed, int nodes)
    {
        var cluster = Started(seed, nodes);
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Leader!.Loop!.Replica!.Keyspace.FeatureLevel == KeyspaceLimits.FeatureLevel, Long));
        return cluster;
    }

    private static void HandOver(SimulatedCluster cluster, TimeSpan term)
    {
        var old = cluster.Leader!;
        old.Loop!.Post(() => old.Loop.Replica!.Raft.TransferLeadership(null));
        cluster.Scheduler.RunFor(term);
        Assert.NotSame(old, cluster.Leader);
    }

    private static void ChangeLeader(SimulatedCluster cluster)
    {
        var old = cluster.Leader!;
        old.Kill();
        Assert.True(cluster.Scheduler.RunUntil(
            () => cluster.Nodes.Any(node => node != old && node.Loop?.Replica?.Raft is { Role: Raft.RoleName.Leader, CommittedInTerm: true }), Long));
        old.Start();
        Assert.True(cluster.Converge(Long));
    }

    private static void Grant(SimulatedCluster cluster, long lease, long ttlSeconds) =>
        Assert.True(Write(cluster, new GrantLeaseCommand(lease, ttlSeconds)).IsDone);

    private static void PutWithLease(SimulatedCluster cluster, string key, long lease) =>
        Assert.True(Write(cluster, new WriteCommand(new PutOperation(Bytes(key), Bytes("x"), lease))).IsDone);

    private static Response Write(SimulatedCluster cluster, Command command, SimulatedNode? through = null)
    {
        Response? ended = null;
        (through ?? cluster.Leader!).Requests.Write(command, idempotencyKey: null, response => ended = response);
        Assert.True(cluster.Scheduler.RunUntil(() => ended is not null, Long));
        return ended!;
    }

    private static LeaseAnswer Ask(SimulatedCluster cluster, SimulatedNode node, long lease, bool renews)
    {
        LeaseAnswer? answer = null;
        node.Loop!.Post(new Question(lease, renews, given => answer = given));
        Assert.True(cluster.Scheduler.RunUntil(() => answer is not null, Long));
        return answer!.Value;
    }

    private sealed class Question : ClientLeaseRequest
    {
        private readonly Action<LeaseAnswer> answered;

        public Question(long lease, bool renews, Action<LeaseAnswer> answered)
        {
            Question = new LeaseQuestion(lease, renews);
            DeadlineMillis = long.MaxValue;
            this.answered = answered;
        }

        public override void Answered(LeaseAnswer answer) => answered(answer);
    }
}
