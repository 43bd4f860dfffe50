using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>The quota refuses writes that need room, and allows them again once enough was deleted.</summary>
public sealed class QuotaTests
{
    private const long QuotaBytes = 600_000;

    private static readonly string Value = Incompressible.Text(10_000);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_store_that_came_to_its_quota_is_read_and_cleared_and_takes_writes_again(int nodes)
    {
        var cluster = Started(
            seed: (ulong)nodes, nodes, options => options with { QuotaBytes = QuotaBytes, HistoryRetention = TimeSpan.Zero });
        for (var round = 0; round < 4; round++)
        {
            Assert.All(cluster.Nodes, node => Assert.True(node.Loop!.Replica!.Maintenance.Space.HasRoom));
            var keys = Fill(cluster);
            Assert.InRange(keys, 10, 70);
            Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => !node.Loop!.Replica!.Maintenance.Space.HasRoom), Long));

            // At every node, for puts in any place, and for leases.
            foreach (var node in cluster.Nodes)
            {
                Assert.Equal((LutraError.NoSpace, true), (Write(cluster, node, Put("more")).Error, cluster.Get(node, "key0") == Value));
                Assert.Equal(LutraError.NoSpace, Write(cluster, node, new WriteCommand(new TransactionOperation([], [], [new TransactionOperation([], [Operation("more")], [])]))).Error);
            }

            // Operations that free space are accepted, also in transactions. Without a compaction they free none.
            for (var key = 0; key < keys; key++)
            {
                var delete = new DeleteOperation(KeyRange.Single(Bytes($"key{key}")));
                Assert.True(Write(cluster, cluster.Leader!, new WriteCommand(key % 2 == 0 ? delete : new TransactionOperation([], [delete], []))).IsDone);
            }

            Assert.Equal(LutraError.NoSpace, Write(cluster, cluster.Leader!, Put("more")).Error);
            Assert.True(Write(cluster, cluster.Leader!, new CompactCommand(cluster.Leader!.Loop!.Replica!.Keyspace.Revision)).IsDone);
            Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => node.Loop!.Replica!.Maintenance.Space.HasRoom), Long), $"round {round}");
        }
    }

    [Fact]
    public void A_quota_counts_what_was_there_before_a_restart()
    {
        var cluster = Started(seed: 4, nodes: 1, options => options with { QuotaBytes = QuotaBytes });
        Fill(cluster);
        var node = cluster.Leader!;
        node.PowerCut();
        node.Start();
        Assert.True(cluster.ElectLeader(Long));

        // The tables take a little less space than the memory did.
        Assert.InRange(Fill(cluster), 0, 10);
        Assert.Contains("its quota is 600000", Write(cluster, node, Put("more")).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Reaches("node: write refused for quota")]
    public void What_never_fits_is_refused_and_holds_up_nothing_else()
    {
        var cluster = Started(seed: 5, nodes: 1, options => options with { QuotaBytes = QuotaBytes });
        var keyspace = cluster.Leader!.Loop!.Replica!.Keyspace;
        Assert.True(cluster.Scheduler.RunUntil(() => keyspace.FeatureLevel >= KeyspaceLimits.FeatureLevel, Long));
        var large = new WriteCommand(new PutOperation(Bytes("large"), Incompressible.Bytes(700_000)));
        Assert.Equal(LutraError.NoSpace, Write(cluster, cluster.Leader!, large).Error);
        Assert.False(cluster.Leader!.Loop!.Replica!.Maintenance.Space.HasRoom);
        cluster.MustPut(cluster.Leader!, "small", "x");
        Assert.True(cluster.Leader!.Loop!.Replica!.Maintenance.Space.HasRoom);
    }

    [Theory]
    [CheckTier]
    [InlineData(1)]
    [InlineData(3)]
    public void D09_a_disk_full_of_the_stores_own_data_is_cleared_by_deletions_and_a_compaction(int nodes)
    {
        var cluster = Started(
            seed: (ulong)nodes, nodes, options => options with { MemtableBytes = 64 * 1024, SegmentSizeBytes = 128 * 1024 });
        foreach (var node in cluster.Nodes)
            node.Disk.Faults.QuotaBytes = 12 * 1024 * 1024;
        for (var round = 0; round < 3; round++)
        {
            var keys = 0;
            while (cluster.Put(Leader(), $"key{keys}", Value) is not { Error: LutraError.NoSpace })
                Assert.True(++keys < 2000, "A full disk takes writes without end.");
            Assert.True(keys > 100, $"Round {round} ends after {keys} keys.");

            // A quarter remains.
            foreach (var key in Enumerable.Range(0, keys).Where(key => key % 4 != 3))
                Assert.True(Write(cluster, Leader(), new WriteCommand(new DeleteOperation(KeyRange.Single(Bytes($"key{key}"))))).IsDone);
            Assert.True(Write(cluster, Leader(), new CompactCommand(Leader().Loop!.Replica!.Keyspace.Revision)).IsDone);
            // Room is checked once a tick, and may be reported before the space has returned.
            var isSmall = cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => node.Disk.UsedBytes < 4 * 1024 * 1024), Long);
            Assert.True(isSmall, $"Round {round} does not return its space.");
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
            var hasRoom = cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => node.Loop!.Replica!.Maintenance.Space.HasRoom), Long);
            Assert.True(hasRoom, $"Round {round} ends without room.");
            Assert.Equal(Value, cluster.Get(Leader(), "key3"));
        }

        SimulatedNode Leader()
        {
            Assert.True(cluster.ElectLeader(Long));
            return cluster.Leader!;
        }
    }

    [Fact]
    public void A_full_disk_gets_back_less_garbage_than_regular_merges_tolerate()
    {
        var cluster = Started(seed: 6, nodes: 1, options => options with { MemtableBytes = 64 * 1024, SegmentSizeBytes = 128 * 1024 });
        var node = cluster.Leader!;
        node.Disk.Faults.QuotaBytes = 12 * 1024 * 1024;
        var keys = Fill(cluster);
        for (var key = 0; key < keys / 7; key++)
            Assert.True(Write(cluster, node, Delete($"key{key}")).IsDone);
        Compact(cluster);
        for (var key = 0; key < keys / 10; key++)
            cluster.MustPut(node, $"more{key}", Value);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Overwrites_wait_for_garbage_to_be_collected_and_raise_no_alarm(int nodes)
    {
        var cluster = Started(seed: 7, nodes, options => options with { QuotaBytes = QuotaBytes });
        for (var count = 1; count <= 150; count++)
        {
            cluster.MustPut(cluster.Nodes[count % nodes], $"key{count % 40}", Value);
            Assert.True(cluster.Leader!.Loop!.Replica!.Maintenance.Space.HasRoom);
            if (count % 5 == 0)
                Compact(cluster);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_reader_delays_a_collection_and_puts_but_no_deletion(bool endsInTime)
    {
        var cluster = Started(seed: 8, nodes: 3, options => options with { QuotaBytes = QuotaBytes });
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        Fill(cluster);
        var reader = cluster.Leader!.Loop!.Replica!.Keyspace.Hold();
        for (var key = 0; key < 5; key++)
            Assert.True(Write(cluster, follower, Delete($"key{key}")).IsDone);
        Compact(cluster);
        KeepReading();

        Response? waiting = null;
        follower.Requests.Write(Put("waiting"), idempotencyKey: null, response => waiting = response);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.True(Write(cluster, follower, Delete("key5")).IsDone);
        Assert.Null(waiting);
        if (endsInTime)
            reader.Dispose();
        Assert.True(cluster.Scheduler.RunUntil(() => waiting is not null, Long));
        Assert.Equal(endsInTime ? null : LutraError.NoSpace, waiting!.Error);

        reader.Dispose();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        cluster.MustPut(follower, "later", Value);

        void KeepReading()
        {
            reader.Touch();
            cluster.Scheduler.After(TimeSpan.FromMilliseconds(300), KeepReading);
        }
    }

    private static void Compact(SimulatedCluster cluster) =>
        Assert.True(Write(cluster, cluster.Leader!, new CompactCommand(cluster.Leader!.Loop!.Replica!.Keyspace.Revision)).IsDone);

    private static WriteCommand Delete(string key) => new(new DeleteOperation(KeyRange.Single(Bytes(key))));

    private static int Fill(SimulatedCluster cluster)
    {
        for (var key = 0; ; key++)
        {
            var ended = Write(cluster, cluster.Nodes[key % cluster.Nodes.Count], Put($"key{key}"));
            if (ended.IsDone)
                continue;
            Assert.Equal(LutraError.NoSpace, ended.Error);
            return key;
        }
    }

    private static WriteCommand Put(string key) => new(Operation(key));

    private static PutOperation Operation(string key) => new(Bytes(key), Bytes(Value));

    private static Response Write(SimulatedCluster cluster, SimulatedNode node, Command command)
    {
        Response? ended = null;
        node.Requests.Write(command, idempotencyKey: null, response => ended = response);
        Assert.True(cluster.Scheduler.RunUntil(() => ended is not null, Long));
        return ended!;
    }
}
