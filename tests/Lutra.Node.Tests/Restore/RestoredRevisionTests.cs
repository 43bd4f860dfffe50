using Lutra.Keyspace.Model;
using Lutra.Node.Replica.Context;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;
using static Lutra.Node.Tests.Restore.RestoreFixture;

namespace Lutra.Node.Tests.Restore;

/// <summary>A revision has one meaning, however often a snapshot is restored.</summary>
public sealed class RestoredRevisionTests
{
    private const long Now = 1_800_000_000_000;
    private const long RevisionNow = 3_215_520_000_000;
    private const long Year = 365 * 86_400_000L;

    private readonly byte[] snapshot;

    public RestoredRevisionTests()
    {
        var old = new SimulatedCluster(1, 1);
        old.StartAll();
        Assert.True(old.ElectLeader(Long));
        old.MustPut(old.Leader!, "config", "saved");
        snapshot = Snapshot(old.Leader!);
    }

    [Fact]
    public void A_second_restore_of_the_same_file_starts_above_all_revisions_of_the_first()
    {
        var first = Start(Restored(2, nodes: 3, snapshot, jump: null));
        for (var number = 0; number < 50; number++)
            first.MustPut(first.Leader!, "config", "first attempt");

        // The same seed gives the same random numbers, so only the time differs.
        var second = Restored(2, nodes: 3, snapshot, jump: null);
        second.Scheduler.RunFor(first.Scheduler.Now);
        Start(second);
        Assert.InRange(RevisionOf(second.Leader!), RevisionOf(first.Leader!) + 1, RevisionClock.RoundedByLua);
        Assert.Equal(RevisionOf(second.Leader!), second.Leader!.Loop!.Replica!.Keyspace.CompactRevision.Value);
        Assert.Equal("saved", second.Get(second.Leader!, "config"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void All_members_agree_on_the_revision_although_they_lose_power_during_their_first_start(ulong seed)
    {
        var cluster = Restored(seed, nodes: 3, snapshot, jump: null);
        cluster.StartAll();
        Assert.True(cluster.Scheduler.RunUntil(() => cluster.Nodes.Any(node => node.Loop?.Replica is not null), Long));
        var first = RevisionOf(cluster.Nodes.First(node => node.Loop?.Replica is not null));
        foreach (var node in cluster.Nodes)
            node.PowerCut();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));

        Start(cluster).MustPut(cluster.Leader!, "config", "new");
        Assert.True(cluster.Converge(Long));
        Assert.All(cluster.Nodes, node => Assert.Equal(first + 1, RevisionOf(node)));
        Assert.Single(cluster.Nodes.Select(HashOf).Distinct());
    }

    [Theory]
    [InlineData(Now, 7, RevisionNow, null)]
    [InlineData(Now - 30_000, 7, RevisionNow - 1_500_000, null)]
    [InlineData(Now + 120_000, 7, RevisionNow + 6_000_000, "120 s after")]
    [InlineData(Now - 120_000, 7, RevisionNow - 6_000_000, "120 s before")]
    [InlineData(90_000, 7, 1_000_000_007, "clock of the node that created it is wrong")]
    [InlineData(Now * 10, 7, 1_000_000_007, "clock of the node that created it is wrong")]
    [InlineData(Now, (Now - Year) * 1000, Now * 1000, null)]
    [InlineData(Now, RevisionNow, RevisionNow + 10_000_000_000_000, "earlier than the restored state")]
    [InlineData(Now, Now * 1000, (Now * 1000) + 200_000_000_000_000, "earlier than the restored state")]
    public void A_clock_that_cannot_be_right_is_reported(long createdMillis, long restored, long expected, string? warning)
    {
        var line = RestoredRevision.Describe(createdMillis, restored, RevisionClock.FirstRevision(createdMillis, restored), Now);
        Assert.StartsWith($"The restored cluster starts at revision {expected}.", line.Message, StringComparison.Ordinal);
        Assert.Equal(warning is null ? NodeEventLevel.Information : NodeEventLevel.Warning, line.Level);
        Assert.Contains(warning ?? "", line.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10 * Year)]
    [InlineData(-50 * Year)]
    public void Restores_reuse_no_revision_and_keep_14_digits_for_decades_although_the_first_clock_was_wrong(long offsetMillis)
    {
        const long WritesInMinute = 60 * 49_999;
        var saved = RevisionClock.FirstRevision(Now + offsetMillis, 7);
        for (var now = Now + 60_000; now < Now + (45 * Year); now += Year / 7)
        {
            var first = RevisionClock.FirstRevision(now, saved + 1_000_000);
            Assert.InRange(first, saved + WritesInMinute, RevisionClock.RoundedByLua - 1);

            // The second attempt takes an older snapshot.
            saved = RevisionClock.FirstRevision(now + 60_000, saved);
            Assert.True(saved > first + WritesInMinute);
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    public void The_restored_state_has_a_time_before_the_first_write(long? jump)
    {
        var cluster = Start(Restored(4, nodes: 3, snapshot, jump));
        Assert.Equal("saved", cluster.Get(cluster.Leader!, "config"));
        var served = cluster.Scheduler.Time.GetUtcNow();
        Assert.True(cluster.Converge(Long));
        using var view = cluster.Leader!.Loop!.Replica!.Keyspace.Pin();
        Assert.True(view.NewestStamp?.Time <= served);
    }

    private static SimulatedCluster Start(SimulatedCluster cluster)
    {
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(Long));
        return cluster;
    }

    private static long RevisionOf(SimulatedNode node) => node.Loop!.Replica!.Keyspace.Revision.Value;
}
