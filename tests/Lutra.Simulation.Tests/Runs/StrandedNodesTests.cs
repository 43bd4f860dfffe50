using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Tests.Runs;

public sealed class StrandedNodesTests
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_moved_is_restarted_with_new_peers_only_if_it_knows_no_member(bool othersMove)
    {
        var cluster = new SimulatedCluster(1, 3);
        var scenario = RandomScenario.Draw(1) with { Voters = 3 };
        var context = new FaultContext(cluster, scenario, new Supervisor(cluster, scenario, []), []);
        _ = new InvariantChecker(cluster, context.Supervisor, context.Note);
        cluster.StartAll();
        Assert.True(cluster.Converge(patience));
        var absent = cluster.Nodes[0];
        absent.Kill();
        foreach (var other in othersMove ? cluster.Nodes.Skip(1) : [])
        {
            Move(other);
            cluster.Scheduler.RunFor(patience);
        }

        Move(absent);
        var process = absent.Process;

        new StrandedNodes(context, [.. cluster.Nodes]).Reconnect((isDone, atMost) => cluster.Scheduler.RunUntil(isDone, atMost));

        Assert.True(cluster.Converge(patience));
        Assert.Equal(othersMove, absent.Process != process);
    }

    private static void Move(SimulatedNode node)
    {
        node.Kill();
        node.MoveTo($"moved-{node.Label}:2379");
        node.Start();
    }
}
