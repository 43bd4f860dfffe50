using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using static Lutra.Node.Tests.Cluster.Requests;

namespace Lutra.Node.Tests.Formation;

/// <summary>Two nodes were each started alone, and then the first lists the second.</summary>
public sealed class ListedStrangerTests
{
    private readonly SimulatedCluster cluster = new(1, 2, options => options with { Peers = [options.Address] });

    private SimulatedNode Lister => cluster.Nodes[0];

    private SimulatedNode Listed => cluster.Nodes[1];

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Another_cluster_is_reported_for_as_long_as_it_is_there(bool listerHasData, bool listedHasData)
    {
        Start(listerHasData, listedHasData);
        for (var second = 0; second < 60; second++)
        {
            Run(seconds: 1);
            Assert.All(cluster.Nodes, node => Assert.Equal([RefusalKind.ForeignCluster], RefusalsOf(node)));
        }

        Listed.Kill();
        Run(seconds: 20);
        Assert.Empty(RefusalsOf(Lister));

        Listed.Start();
        Run(seconds: 20);
        Assert.Equal([RefusalKind.ForeignCluster], RefusalsOf(Lister));
    }

    [Fact]
    public void The_report_ends_when_the_emptied_node_has_joined()
    {
        Start(listerHasData: true, listedHasData: true);
        Listed.Kill();
        Listed.Wipe();
        Listed.JoinThrough(Lister.Options.Peers, asks: true);
        Listed.Start();
        Run(seconds: 5);
        Assert.Empty(RefusalsOf(Lister));
        Assert.Equal("1", cluster.Get(Listed, "key"));
    }

    [Fact]
    public void Probes_do_not_keep_empty_nodes_from_creating_a_cluster()
    {
        Start(listerHasData: true, listedHasData: true);
        string[] founders = [Listed.Options.Address, "late:2379"];
        Listed.Kill();
        Listed.Wipe();
        Listed.ListPeers(founders);
        Listed.Start();
        Run(seconds: 30);
        Assert.All(cluster.Nodes, node => Assert.Empty(RefusalsOf(node)));

        var options = Listed.Options with { Label = "late", Address = founders[1] };
        using var late = new SimulatedNode(cluster.Scheduler, cluster.Network, options, "late");
        late.Start();
        Assert.True(cluster.Scheduler.RunUntil(() => Listed.Loop?.Replica?.Raft.Leader is not null, Long));
    }

    private static IEnumerable<RefusalKind> RefusalsOf(SimulatedNode node) =>
        node.Loop!.Formation.Guard.Refusals.Select(report => report.Kind);

    private void Start(bool listerHasData, bool listedHasData)
    {
        cluster.StartAll();
        Run(seconds: 5);
        if (listerHasData)
            cluster.MustPut(Lister, "key", "1");
        if (listedHasData)
            cluster.MustPut(Listed, "key", "2");
        Lister.Kill();
        Lister.ListPeers([Lister.Options.Address, Listed.Options.Address]);
        Lister.Start();
        Run(seconds: 5);
    }

    private void Run(int seconds) => cluster.Scheduler.RunFor(TimeSpan.FromSeconds(seconds));
}
