using Lutra.Keyspace.Commands;
using Lutra.Node.Api.Host;
using Lutra.Simulation.Runs.Faults;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

/// <summary>A leader whose log works and whose applier does not.</summary>
public sealed class StalledApplierTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public void A_leader_that_cannot_apply_hands_over_reports_it_and_ends_its_reads()
    {
        var cluster = Started(seed: 1, nodes: 3);
        var stalled = cluster.Leader!;
        stalled.Process!.Slow(SlowStageFault.IsApplier, Hour, Hour);
        cluster.MustPut(cluster.Nodes.First(node => node != stalled), "name", "otter");
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(7));
        Assert.NotSame(stalled, cluster.Leader);
        Assert.Equal("otter", cluster.Get(cluster.Leader!, "name"));
        Assert.InRange(NodeReporter.Consensus(stalled.Loop!, stalled.Options)!.ApplyStalledFor.TotalSeconds, 6, 8);
        Assert.Equal(LutraError.Unavailable, cluster.Read(stalled, "name")?.Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void There_is_no_election_while_the_applier_advances_or_all_are_stalled(bool areAllStalled)
    {
        var cluster = Started(seed: 2, nodes: 3);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        var leader = cluster.Leader!;
        var term = leader.Loop!.Replica!.Raft.Term;
        foreach (var node in cluster.Nodes.Where(node => areAllStalled || node == leader))
            node.Process!.Slow(SlowStageFault.IsApplier, areAllStalled ? Hour : TimeSpan.FromSeconds(3), Hour);
        for (var second = 0; second < 20; second++)
        {
            leader.Requests.Write(new WriteCommand(new PutOperation(Bytes("name"), Bytes("otter"))), idempotencyKey: null, _ => { });
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(term, leader.Loop.Replica.Raft.Term);
    }

    [Fact]
    public void Every_member_learns_the_delay_of_a_follower_until_it_is_too_long_to_wait_for()
    {
        var cluster = Started(seed: 4, nodes: 3);
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(Delays(), seconds => Assert.Equal(0, seconds));
        cluster.Nodes.First(node => node != cluster.Leader).Process!.Slow(SlowStageFault.IsApplier, Hour, Hour);
        cluster.MustPut(cluster.Leader!, "name", "otter");

        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
        Assert.All(Delays(), seconds => Assert.InRange(seconds, 1.5, 2.1));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(6));
        Assert.All(Delays(), seconds => Assert.Equal(0, seconds));

        IEnumerable<double> Delays() => cluster.Nodes.Select(node => node.Loop!.Replica!.State.ApplyDelay.TotalSeconds);
    }

    [Fact]
    public void A_leader_refuses_writes_instead_of_growing_its_backlog()
    {
        var cluster = Started(seed: 3, nodes: 1, options => options with { ApplyBacklogBytesMax = 10_000, RequestBytesMax = 20_000 });
        cluster.Leader!.Process!.Slow(SlowStageFault.IsApplier, Hour, Hour);
        var errors = Enumerable.Range(0, 4).Select(_ => cluster.Put(cluster.Leader, "name", Incompressible.Text(16_000))?.Error);
        Assert.Equal([LutraError.OutcomeUnknown, LutraError.OutcomeUnknown, LutraError.Overloaded, LutraError.Overloaded], errors.ToArray());
    }
}
