using Lutra.Node.Api.Handlers;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Members compare their data, and one that differs from the majority gets that of another.</summary>
public sealed class DataComparisonTests
{
    private const int Keys = 120;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Reaches("node: different data found")]
    public void S08_a_member_whose_data_differs_from_that_of_the_majority_heals(bool isLeader)
    {
        var cluster = Filled(seed: 1, nodes: 3);
        var node = isLeader ? cluster.Leader! : cluster.Nodes.First(each => each != cluster.Leader);
        var wrong = StoredValue.Change(node.Loop!.Replica!, "key 50"u8);
        Assert.True(cluster.Converge(Long));
        Assert.True(wrong.IsAt(node));
        Assert.True(cluster.Scheduler.RunUntil(() => wrong.IsAt(node) == false, Long), "It does not heal.");
        Assert.Contains(node.LogLines, line => line.Text.Contains("differs from that of the majority", StringComparison.Ordinal));
        Assert.True(cluster.ElectLeader(Long));
        cluster.MustPut(cluster.Leader!, "after", "healing");
        Assert.True(cluster.Converge(Long));
        Assert.Equal("value 50", cluster.Get(node, "key 50"));
        Assert.Single(cluster.Nodes.Select(Hash).Distinct());
    }

    [Fact]
    public void S08_members_that_each_differ_in_another_key_heal_although_no_majority_has_the_same_data()
    {
        var cluster = Filled(seed: 4, nodes: 5);
        string[] keys = ["key 10", "key 50", "key 90"];
        StoredValue[] wrong = [.. keys.Zip(cluster.Nodes, (key, node) => StoredValue.Change(node.Loop!.Replica!, Bytes(key)))];
        Assert.True(
            cluster.Scheduler.RunUntil(() => cluster.Nodes.All(node => wrong.All(value => value.IsAt(node) == false)), 4 * Long), "They do not heal.");
    }

    [Fact]
    public void S08_where_no_majority_tells_who_is_right_nobody_gives_up_its_data_and_the_leader_says_so()
    {
        var cluster = Filled(seed: 2, nodes: 2);
        var node = cluster.Nodes.First(each => each != cluster.Leader);
        var wrong = StoredValue.Change(node.Loop!.Replica!, "key 50"u8);
        string Health() => StatusReport.Status(cluster.Leader!.Loop!, cluster.Leader.Options).Health;
        Assert.True(cluster.Scheduler.RunUntil(() => Health() != "ok", Long), "Nobody has found it.");
        Assert.StartsWith("the data of nodes 1, 2 differs, and no majority agrees on one copy", Health(), StringComparison.Ordinal);
        cluster.Scheduler.RunFor(Long);
        Assert.True(wrong.IsAt(node));
        Assert.Single(cluster.Leader!.LogLines, line => line.Text.Contains("no majority agrees", StringComparison.Ordinal));

        cluster.MustPut(cluster.Leader!, "key 50", "another");
        cluster.Leader!.Requests.Write(new Keyspace.Commands.CompactCommand(cluster.Leader.Loop!.Replica!.Keyspace.Revision), null, _ => { });
        Assert.True(cluster.Scheduler.RunUntil(() => Health() == "ok", Long), Health());
    }

    [Fact]
    public void S08_members_with_the_same_data_go_on_comparing_it()
    {
        var cluster = Filled(seed: 3, nodes: 3);
        var leader = cluster.Leader!;
        Assert.True(cluster.Scheduler.RunUntil(() => leader.Loop!.Replica!.Maintenance.LastComparison is not null, Long));
        var first = leader.Loop!.Replica!.Maintenance.LastComparison;
        Assert.True(cluster.Scheduler.RunUntil(() => leader.Loop!.Replica!.Maintenance.LastComparison > first, Long));
        Assert.All(cluster.Nodes, node => Assert.DoesNotContain(node.LogLines, line => line.Text.Contains("differs", StringComparison.Ordinal)));
    }

    private static SimulatedCluster Filled(ulong seed, int nodes)
    {
        var cluster = Started(seed, nodes, options => options with
        {
            SegmentSizeBytes = 16 * 1024,
            MemtableBytes = 8 * 1024,
            // A few kilobytes are compared at a time.
            Tuning = options.Tuning with { ScrubPauseMillisMin = 1000, ScrubBytesPerSecond = 32 * 1024 },
        });
        for (var key = 0; key < Keys; key++)
            cluster.MustPut(cluster.Leader!, $"key {key}", $"value {key}");
        Assert.True(cluster.Converge(Long));
        return cluster;
    }

    private static UInt128 Hash(SimulatedNode node)
    {
        using var view = node.Loop!.Replica!.Keyspace.Pin();
        return view.HashOfState();
    }
}
