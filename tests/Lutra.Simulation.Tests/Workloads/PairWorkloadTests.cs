using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Tests.Workloads;

/// <summary>The example of a new workload in docs/design/simulator.md.</summary>
public sealed class PairWorkloadTests
{
    [Fact]
    public void It_works_in_a_cluster_in_which_nodes_die()
    {
        var (cluster, workload) = Start();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        cluster.Leader!.Kill();
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        workload.Stop();
        Assert.True(cluster.Scheduler.RunUntil(() => workload.IsIdle, TimeSpan.FromSeconds(20)));
        workload.ReadBack([.. cluster.Nodes.Where(node => node.IsUp)]);
        Assert.True(cluster.Scheduler.RunUntil(() => workload.IsIdle, TimeSpan.FromSeconds(20)));
        Assert.Null(workload.Verify());
        Assert.InRange(workload.Done, 100, long.MaxValue);
    }

    [Fact]
    public void It_sees_two_values_in_one_pair()
    {
        var (cluster, workload) = Start();
        for (var times = 0; times < 50; times++)
        {
            cluster.Leader!.Requests.Write(new WriteCommand(new PutOperation("pair/left"u8.ToArray(), "other"u8.ToArray())), null, _ => { });
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(200));
        }

        Assert.StartsWith("P1: node", workload.Violation, StringComparison.Ordinal);
    }

    private static (SimulatedCluster Cluster, PairWorkload Workload) Start()
    {
        var cluster = new SimulatedCluster(seed: 5, nodes: 3);
        cluster.StartAll();
        Assert.True(cluster.ElectLeader(TimeSpan.FromSeconds(30)));
        var workload = new PairWorkload(new WorkloadContext(cluster, Clients: 4, cluster.Scheduler.RandomFor("pairs"), ClockRateMax: 1));
        workload.Start();
        return (cluster, workload);
    }
}
