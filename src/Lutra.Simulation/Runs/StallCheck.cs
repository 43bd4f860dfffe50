using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Detects a cluster that could work and does not: nothing was committed for a hundred election timeouts, although the same majority of
/// undamaged nodes was up all the time, connected, with working disks. Every new leader commits an entry, so this holds without clients
/// too, until there is a leader.
/// </summary>
internal sealed class StallCheck(SimulatedCluster cluster, Supervisor supervisor, InvariantChecker watch)
{
    private const int ElectionTimeouts = 100;

    private LogIndex committed;
    private TimeSpan since;
    private string able = "";

    /// <summary>A description of the stall and of all nodes; null: none.</summary>
    public string? Check()
    {
        var now = AbleMajority();
        if (now.Length == 0 || now != able || watch.CommittedLog.Last != committed || IsIdle())
        {
            (able, committed, since) = (now, watch.CommittedLog.Last, cluster.Scheduler.Now);
            return null;
        }

        var timeout = TimeSpan.FromMilliseconds((double)ElectionTimeouts * cluster.Nodes[0].Options.ElectionTimeoutMillis);
        return cluster.Scheduler.Now - since < timeout
            ? null
            : $"stuck: nothing was committed for {timeout}, though {able} could have. {string.Join("; ", cluster.Nodes.Select(NodeSummary.Describe))}";
    }

    // A leader that has committed in its term and has nothing left to commit waits for clients.
    private bool IsIdle() => cluster.Leader?.Loop?.Replica?.Raft is { CommittedInTerm: true } raft && raft.Commit == raft.Last.Index;

    private string AbleMajority()
    {
        var good = cluster.Nodes.Where(node => supervisor.Membership.MayVote(node) && IsGood(node)).ToArray();
        foreach (var hub in good)
        {
            // The nodes that can reach this one and each other in both directions.
            var group = new List<SimulatedNode> { hub };
            foreach (var other in good)
            {
                if (other != hub && group.TrueForAll(member => CanTalk(member, other)))
                    group.Add(other);
            }

            if (supervisor.Membership.IsMajority(group.Contains))
                return string.Join(' ', group.Select(node => node.Label));
        }

        return "";
    }

    private bool IsGood(SimulatedNode node) =>
        node.IsUp && !node.IsPaused && !supervisor.IsMarkedSlow(node) && supervisor.IsSound(node) && node.Process!.ClockRate == 1 && !node.Disk.Faults.StallSyncs
        && node.Disk.Faults is { QuotaBytes: null, IsReadOnly: false } && node.Disk.LatencyMax <= SimulatedDisk.DefaultLatency;

    private bool CanTalk(SimulatedNode one, SimulatedNode other) => CanHear(one.Host, other.Host) && CanHear(other.Host, one.Host);

    private bool CanHear(string from, string to) => cluster.Network.IsOpen(from, to) && !cluster.Network.IsSlow(from, to) && cluster.Network.Shuffler is not { IsSelective: true };
}
