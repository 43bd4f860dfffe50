using Lutra.Keyspace.Commands;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Loop;
using Lutra.Node.Tests.Cluster;
using Lutra.Node.Tests.Members;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Transfer;

/// <summary>
/// A follower that keeps running gets a state in place of some entries. Nothing that it has in memory may outlive what those entries did.
/// The keyspace's own caches are compared with its model; these tests are about the rest of the node.
/// </summary>
public sealed class SkippedEntriesTests
{
    private const long Lease = 7;

    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 3, options => options with
    {
        SegmentSizeBytes = 8 * 1024,
        MemtableBytes = 4 * 1024,
        RequestTimeoutMillis = 20_000,
        Tuning = options.Tuning with { Leases = new LeaseTuning { CheckpointedAboveMillis = 1000, CheckpointEveryMillis = 1000 } },
    });

    private readonly SimulatedNode follower;

    public SkippedEntriesTests()
    {
        follower = cluster.Nodes.First(node => node != cluster.Leader);
        Assert.True(cluster.Scheduler.RunUntil(() => Replica.Keyspace.FeatureLevel > 0, Long));
    }

    private RunningReplica Replica => follower.Loop!.Replica!;

    [Fact]
    public void A_token_whose_user_was_deleted_meanwhile_is_void()
    {
        Write(new AddUserCommand("root", "", NoPassword: true));
        Write(new GrantRoleCommand("root", "root"));
        Write(new AddUserCommand("otter", "", NoPassword: true));
        Write(new EnableAuthCommand());
        Write(new GrantTokenCommand("otter", "sixteenletters", Replica.Keyspace.Auth.Revision));
        Assert.Equal(1, Replica.State.Tokens.Count);

        Skip(() => Write(new DeleteUserCommand("otter")));
        Assert.Equal(0, Replica.State.Tokens.Count);
    }

    [Fact]
    public void K03_a_lease_that_was_renewed_meanwhile_is_not_counted_down_from_its_old_checkpoint()
    {
        Write(new GrantLeaseCommand(Lease, TtlSeconds: 60));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(40));
        Assert.InRange(InheritedMillis(), 15_000, 25_000);

        Skip(() =>
        {
            LeaseAnswer? renewal = null;
            cluster.Leader!.Requests.AskLease(new LeaseQuestion(Lease, Renews: true), answer => renewal = answer);
            Assert.True(cluster.Scheduler.RunUntil(() => renewal is { Error: null }, Long));
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(3));
        });
        Assert.InRange(InheritedMillis(), 40_000, 59_000);

        long InheritedMillis()
        {
            using var view = Replica.Keyspace.Pin();
            return Replica.State.Leases.InheritedMillisOf(view.Lease(Lease)!.Value);
        }
    }

    [Fact]
    public void K02_a_watch_is_woken_and_gets_the_changes_that_were_made_meanwhile()
    {
        var isSignalled = false;
        var watcher = Replica.Watches.Open(new WatchOperation(KeyRange.Single(Bytes("watched"))), default, () => isSignalled = true);
        Assert.Null(watcher.TryTake());
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        isSignalled = false;

        Skip(() => cluster.MustPut(cluster.Leader!, "watched", "1"));
        Assert.True(cluster.Scheduler.RunUntil(() => isSignalled, Long));
        Assert.Equal(Bytes("1"), Assert.Single(watcher.TryTake()!.Events).Current.Value.ToArray());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_forwarded_write_that_was_committed_meanwhile_has_an_unknown_outcome_and_is_not_repeated(bool leaderChanges)
    {
        var leader = cluster.Leader!;
        var raft = leader.Loop!.Replica!.Raft;
        var last = raft.Last;
        Response? response = null;
        follower.Requests.Write(new WriteCommand(new PutOperation(Bytes("name"), Bytes("earlier"))), null, ended => response = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => raft.Last != last, Long));

        Skip(() =>
        {
            cluster.MustPut(leader, "name", "later");
            if (leaderChanges)
                cluster.MustChange(leader, new MoveLeader(cluster.Nodes.First(node => node != leader && node != follower).Label));
        });
        Assert.Contains("installed a snapshot", response?.Message, StringComparison.Ordinal);
        Assert.True(response!.IsUnknown);
        Assert.Equal("later", cluster.Get(follower, "name"));
    }

    private void Skip(Action writes)
    {
        var before = Replica;
        cluster.Network.Isolate(follower.Host);
        follower.BreakConnections();
        writes();
        OutrunLogOf(follower, cluster, new Ledger(cluster));
        cluster.Network.HealAll();
        Assert.True(cluster.Scheduler.RunUntil(() => TransfersTo(follower) > 0, Long), "The follower needs no state.");
        Assert.True(cluster.Converge(Long));
        Assert.Same(before, Replica);
    }

    private void Write(Command command)
    {
        Response? response = null;
        cluster.Leader!.Requests.Write(command, null, ended => response = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => response is not null, Long));
        Assert.True(response!.Error is null, response.Message);
        cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(200));
    }
}
