using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Replica = Lutra.Node.Loop.Replica;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Checks that a leader whose disk completes no sync does not go on leading (pitfall D10). Heartbeats do not wait for the disk, so the
/// others would follow it for ever while nothing is committed.
/// </summary>
internal sealed class StalledLeaderCheck(SimulatedCluster cluster, Supervisor supervisor)
{
    // It transfers leadership after one election timeout of its own clock and stops after two. The rest allows for slow clocks and late
    // ticks.
    private const int ElectionTimeouts = 8;

    private readonly SortedDictionary<string, (TimeSpan Since, Term Term, LogIndex Durable)> stuck = new(StringComparer.Ordinal);

    /// <summary>Describes the violation; null if there is none.</summary>
    public string? Check()
    {
        foreach (var node in cluster.Nodes)
        {
            if (node.Loop?.Replica is not { } replica || !IsStuck(node, replica))
            {
                stuck.Remove(node.Label);
                continue;
            }

            var raft = replica.Raft;
            if (!stuck.TryGetValue(node.Label, out var period) || period.Term != raft.Term || period.Durable != raft.Durable)
                stuck[node.Label] = (cluster.Scheduler.Now, raft.Term, raft.Durable);
            else if (cluster.Scheduler.Now - period.Since > TimeSpan.FromMilliseconds((double)ElectionTimeouts * node.Options.ElectionTimeoutMillis))
                return $"D10: node {node.Label} has led for {cluster.Scheduler.Now - period.Since} in term {raft.Term} with a disk that completes no sync, and waits for {raft.Last.Index} to be durable";
        }

        return null;
    }

    private bool IsStuck(SimulatedNode node, Replica replica) =>
        node.Disk.Faults is { StallSyncs: true, QuotaBytes: null } && !node.IsPaused && !supervisor.IsMarkedSlow(node) && !replica.Log.IsFull
        && replica.Raft is { Role: RoleName.Leader } raft && raft.Configuration.Voters.Count > 1 && raft.Durable < raft.Last.Index;
}
