using Lutra.Raft.Tests.Harness;
using static Lutra.Raft.Tests.Harness.ClusterSteps;

namespace Lutra.Raft.Tests.Pitfalls.Replication;

/// <summary>The core's part of docs/design/decisions/slow-disks.md. In each cluster n1 leads, and entry 1 is committed.</summary>
public sealed class ApplyBeforeDurableTests
{
    private static readonly RaftOptions Enabled = new() { AppliesBeforeDurable = true };

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(3, true)]
    [InlineData(3, false)]
    public void Only_a_driver_that_opts_in_gets_entries_that_are_not_on_its_disk(int slow, bool optsIn)
    {
        var cluster = Led(optsIn ? Enabled : new RaftOptions(), slow);
        cluster.ProposeAll(1, "a");
        cluster.Run(3);
        Assert.Equal((Index(2), Index(1)), (cluster[slow].Core.Commit, cluster[slow].Core.Durable));
        Assert.Equal(Index(optsIn ? 2 : 1), cluster[slow].Status.Applied);
    }

    [Fact]
    public void A_node_is_ahead_of_its_disk_by_at_most_the_window()
    {
        var cluster = Led(Enabled with { WindowBytes = 2 * (Entry.OverheadBytes + 1) }, slow: 1);
        cluster.ProposeAll(1, "a", "b", "c", "d");
        cluster.Settle();
        Assert.Equal(["a", "b"], cluster.Applied(1));
        cluster[1].Persist();
        Assert.Equal(["a", "b", "c"], cluster.Applied(1));
    }

    [Fact]
    public void A_partner_that_was_slow_learns_of_a_commit_without_a_tick()
    {
        var cluster = Led(Enabled, slow: 3);
        cluster.ProposeAll(1, "a");
        cluster.Run(2);
        cluster[3].Persist();
        cluster.Settle();

        cluster.ProposeAll(1, "b");
        cluster.Settle();
        Assert.Equal(["a", "b"], cluster.Applied(3));
    }

    private static TestCluster Led(RaftOptions options, int slow)
    {
        var cluster = TestCluster.Of(3, options: options);
        cluster.SupportsOffers = _ => true;
        cluster.Elect(1);
        cluster.Run(2);
        cluster[slow].IsDiskPaused = true;
        return cluster;
    }
}
