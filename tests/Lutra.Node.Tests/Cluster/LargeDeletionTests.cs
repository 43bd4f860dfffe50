using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Node.Api.Host;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Inputs;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>Deletions that take the applier many steps.</summary>
public sealed class LargeDeletionTests
{
    private const int Keys = 100;

    [Fact]
    public void Every_member_shows_all_keys_or_none_also_after_a_power_cut_in_the_middle()
    {
        var cluster = Filled(nodes: 3);
        var leader = cluster.Leader!;
        var follower = cluster.Nodes.First(node => node != leader);
        Response? response = null;

        leader.Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All, ReturnPrevious: true)), null, ended => response = ended);
        Assert.True(cluster.Scheduler.RunUntil(() => !follower.Loop!.Replica!.Tables.HasRoom, Long));
        follower.PowerCut();
        follower.Start();
        Assert.True(cluster.Scheduler.RunUntil(() => Count(leader) != Keys, Long));

        var deleted = Assert.IsType<DeleteResult>(response?.Result);
        Assert.Equal((Keys + 2, Keys, Keys), (deleted.Revision.Value, deleted.Deleted, deleted.Previous.Length));
        Assert.True(cluster.Converge(Long));
        Assert.All(cluster.Nodes, node => Assert.Equal(0, Count(node)));
    }

    [Fact]
    public void A_write_times_out_only_once_the_applier_makes_no_progress_on_it()
    {
        var (pending, write) = (new PendingWrites(), new IdleWrite());
        List<ClientWrite> expired = [];
        pending.Add(write);
        for (var now = 0; now < 50; now += 10)
        {
            Assert.True(pending.MarkApplying(write.Number));
            pending.TakeExpired(now, extensionMillis: 10, expired);
        }

        Assert.Empty(expired);
        pending.TakeExpired(50, extensionMillis: 10, expired);
        Assert.Same(write, Assert.Single(expired));
    }

    [Fact]
    public void A_disk_that_fills_during_a_deletion_is_reported_and_the_deletion_resumes()
    {
        var cluster = Filled(nodes: 1);
        var node = cluster.Leader!;
        var replica = node.Loop!.Replica!;
        node.Requests.Write(new WriteCommand(new DeleteOperation(KeyRange.All)), null, _ => { });
        Assert.True(cluster.Scheduler.RunUntil(() => !replica.Tables.HasRoom, Long));
        node.Disk.Faults.QuotaBytes = node.Disk.UsedBytes;
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(Keys, Count(node));
        Assert.Contains(node.LogLines, line => line.Text.Contains("The disk of the data directory is full", StringComparison.Ordinal));

        node.Disk.Faults.QuotaBytes = null;
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(0, Count(node));
        Assert.Contains(node.LogLines, line => line.Text.Contains("being applied again", StringComparison.Ordinal));
        cluster.MustPut(node, "name", "otter");
        Assert.InRange(NodeReporter.Consensus(node.Loop, node.Options)!.PeakApplyDelay.TotalSeconds, 2, 10);
        cluster.Scheduler.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal(TimeSpan.Zero, replica.State.PeakApplyDelay);
    }

    private static SimulatedCluster Filled(int nodes)
    {
        var cluster = Started(
            seed: 1, nodes, options => options with { Tuning = options.Tuning with { Tables = options.Tuning.Tables with { SpillBytes = 512 } } });
        for (var key = 0; key < Keys; key++)
            cluster.MustPut(cluster.Leader!, $"k{key}", "x");
        Assert.True(cluster.Converge(Long));
        return cluster;
    }

    private static int Count(SimulatedNode node)
    {
        using var view = node.Loop!.Replica!.Keyspace.Pin();
        return view.Range(new RangeOperation(KeyRange.All)).KeyValues.Length;
    }

    private sealed class IdleWrite : ClientWrite
    {
        public override void Applied(in AppliedEntry entry) => Assert.Fail("Nothing applies it.");

        public override void Failed(LutraError error, string message) => Assert.Fail(message);
    }
}
