using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Checks that a leader whose disk completes no sync stops leading if the others commit without it (pitfall D10). Heartbeats do not wait
/// for the disk, so they would follow it for ever. While they commit nothing either, it may stay.
/// </summary>
internal sealed class StalledLeaderCheck(SimulatedCluster cluster, Supervisor supervisor)
{
    // By its own clock, it notices the disk after one election timeout, and steps down three after the commit of a later entry. Four times
    // as much allows for slow clocks and late ticks.
    private const int NoticeElectionTimeouts = 4;
    private const int StepDownElectionTimeouts = 12;

    private readonly SortedDictionary<string, Stall> stuck = new(StringComparer.Ordinal);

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

            var (raft, now) = (replica.Raft, cluster.Scheduler.Now);
            var timeout = TimeSpan.FromMilliseconds(node.Options.ElectionTimeoutMillis);
            if (!stuck.TryGetValue(node.Label, out var stall) || stall.Term != raft.Term || stall.Durable != raft.Durable)
                stuck[node.Label] = stall = new Stall(now, raft.Term, raft.Durable);
            if (now - stall.Since <= NoticeElectionTimeouts * timeout)
                stall.LastWhenNoticed = raft.Last.Index;
            else if (raft.Commit > stall.LastWhenNoticed)
                stall.LeftBehindAt ??= now;
            if (now - stall.LeftBehindAt > StepDownElectionTimeouts * timeout)
            {
                return $"D10: node {node.Label} has led for {now - stall.Since} in term {raft.Term} with a disk that is stuck at "
                    + $"{raft.Durable}, although the others have committed {raft.Commit}";
            }
        }

        return null;
    }

    private bool IsStuck(SimulatedNode node, RunningReplica replica) =>
        node.Disk.Faults is { StallSyncs: true, QuotaBytes: null } && !node.IsPaused && !supervisor.IsMarkedSlow(node) && !replica.Log.IsFull
        && replica.Raft is { Role: RoleName.Leader } raft && raft.Configuration.Voters.Count > 1 && raft.Durable < raft.Last.Index;

    private sealed record Stall(TimeSpan Since, Term Term, LogIndex Durable)
    {
        public LogIndex LastWhenNoticed { get; set; }

        public TimeSpan? LeftBehindAt { get; set; }
    }
}
