using Lutra.Node.Api.Host;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Cluster;

public sealed class RecentElectionsTests
{
    [Fact]
    public void Elections_count_for_a_quarter_of_an_hour()
    {
        var cluster = Started(1, 3, options => options with { HeartbeatIntervalMillis = 200 });
        for (var elections = 1; elections <= 4; elections++)
        {
            var leader = cluster.Leader!;
            leader.Pause();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
            leader.Resume();
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(2));
            Assert.Equal(elections, MostReported(cluster));
        }

        cluster.Scheduler.RunFor(TimeSpan.FromMinutes(14));
        Assert.Equal(4, MostReported(cluster));
        cluster.Scheduler.RunFor(TimeSpan.FromMinutes(1));
        Assert.Equal(0, MostReported(cluster));
    }

    [Fact]
    public void The_orderly_restart_of_a_leader_does_not_count()
    {
        var cluster = Started(2, 3);
        Assert.True(cluster.Converge(Long));
        var leader = cluster.Leader!;
        leader.Loop!.Post(() => leader.Loop.Shutdown.HandOver(() => { }));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(1));
        Assert.NotSame(leader, cluster.Leader);
        leader.Kill();
        leader.Start();
        Assert.True(cluster.Converge(Long));
        Assert.Equal(0, MostReported(cluster));
    }

    private static int MostReported(SimulatedCluster cluster) =>
        cluster.Nodes.Max(node => NodeReporter.Consensus(node.Loop!, node.Options)!.RecentElections);
}
