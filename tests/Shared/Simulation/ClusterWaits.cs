using Lutra.Simulation.Cluster;

namespace Lutra.Testing;

/// <summary>Runs a simulated cluster until it reaches a state. The result is false if the time ran out first.</summary>
internal static class ClusterWaits
{
    /// <summary>Runs until a node leads and has committed an entry in its term.</summary>
    public static bool ElectLeader(this SimulatedCluster cluster, TimeSpan atMost) =>
        cluster.Scheduler.RunUntil(() => cluster.Leader?.Loop?.Replica?.Raft.CommittedInTerm == true, atMost);

    /// <summary>Runs until every running node has applied what the leader has committed.</summary>
    public static bool Converge(this SimulatedCluster cluster, TimeSpan atMost) => cluster.Scheduler.RunUntil(
        () => cluster.Leader?.Loop?.Replica?.Raft is { CommittedInTerm: true } raft && raft.Commit == raft.Last.Index
            && cluster.Nodes.Where(node => node.IsUp).All(node => node.Loop?.Replica?.Keyspace.Applied.Index == raft.Commit),
        atMost);
}
