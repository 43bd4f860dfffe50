using Lutra.Keyspace.Commands;
using Lutra.Node.Requests;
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
        var cluster = Started(
            seed: 1, nodes: 3, options => options with { Tuning = options.Tuning with { Tables = options.Tuning.Tables with { SpillBytes = 512 } } });
        var leader = cluster.Leader!;
        for (var key = 0; key < Keys; key++)
            cluster.MustPut(leader, $"k{key}", "x");
        Assert.True(cluster.Converge(Long));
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

    private static int Count(SimulatedNode node)
    {
        using var view = node.Loop!.Replica!.Keyspace.Pin();
        return view.Range(new RangeOperation(KeyRange.All)).KeyValues.Length;
    }

    private sealed class IdleWrite : ClientWrite
    {
        public override void Applied(in Keyspace.AppliedEntry entry) => Assert.Fail("Nothing applies it.");

        public override void Failed(LutraError error, string message) => Assert.Fail(message);
    }
}
