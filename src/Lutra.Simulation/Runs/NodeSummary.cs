using Lutra.Node.Replica.Loop;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs;

/// <summary>The state of one node in one line.</summary>
internal static class NodeSummary
{
    public static string Describe(SimulatedNode node) => node.Loop?.Replica is { } replica
        ? $"node {node.Label} {(node.IsPaused ? "(paused) " : "")}{replica.Raft.Role} of term {replica.Raft.Term}, last {replica.Raft.Last}, "
            + $"commit {replica.Raft.Commit}, applied {replica.Keyspace.Applied.Index}{RoomOf(node, replica)}"
        : $"node {node.Label} {(node.IsUp ? "without a replica" : node.Failure is { } failure ? $"down ({failure.Message})" : "down")}";

    private static string RoomOf(SimulatedNode node, RunningReplica replica)
    {
        if (replica.Maintenance.Space.HasRoom)
            return "";
        var sizes = replica.Tables.Sizes;
        var quota = node.Options.QuotaBytes > 0 ? $", of {node.Options.QuotaBytes}" : "";
        return $", out of space ({sizes.TableBytes + sizes.MemtableBytes} bytes in the store{quota})";
    }
}
