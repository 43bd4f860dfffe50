using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A node that restarts without a majority applies what it knew to be committed, and nothing else.</summary>
public sealed class RestartedSurvivorTests
{
    private const int Keys = 20;

    private readonly SimulatedCluster cluster = Started(seed: 1, nodes: 3);

    public RestartedSurvivorTests()
    {
        for (var key = 0; key < Keys; key++)
            cluster.MustPut(cluster.Leader!, $"key{key}", "value");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_has_what_was_committed_a_second_before_a_power_cut(bool wasLeader)
    {
        var survivor = cluster.Nodes.First(node => node == cluster.Leader == wasLeader);
        foreach (var node in cluster.Nodes)
            node.PowerCut();
        Assert.Equal(Keys, KeysAfterStart(survivor));
        survivor.PowerCut();
        Assert.Equal(Keys, KeysAfterStart(survivor));
    }

    [Fact]
    public void It_does_not_apply_what_only_its_own_log_has()
    {
        var survivor = cluster.Leader!;
        foreach (var node in cluster.Nodes.Where(node => node != survivor))
            node.PowerCut();
        Assert.Equal(LutraError.OutcomeUnknown, cluster.Put(survivor, "uncommitted", "value")?.Error);
        survivor.Kill();
        Assert.Equal(Keys, KeysAfterStart(survivor));
    }

    [Fact]
    public void A_damaged_commit_position_only_makes_it_wait_for_a_leader()
    {
        var node = cluster.Leader!;
        node.Kill();
        using (var file = node.Disk.Mount(cluster.Scheduler.StartProcess("damage")).Open("log/committed", writable: true))
            file.SetLength(100);
        node.Start();
        Assert.True(cluster.ElectLeader(Long) && cluster.Converge(Long));
        Assert.Equal(Keys, node.Loop!.Replica!.Keyspace.Counts.Keys);
    }

    private long KeysAfterStart(SimulatedNode node)
    {
        node.Start();
        Assert.True(cluster.Scheduler.RunUntil(() => node.Loop?.Replica is { Storage.IsReplaying: false }, Long));
        return node.Loop!.Replica!.Keyspace.Counts.Keys;
    }
}
