using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Raft.Replication;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>Checks of a node's memory, made now and then.</summary>
internal static class PeriodicChecks
{
    public static void Check(InvariantChecker cluster, SimulatedNode node, RunningReplica replica)
    {
        CheckConfiguration(cluster, node, replica.Raft);
        CheckBounds(cluster, node, replica);
        CheckInflight(cluster, node, replica.Raft);
        CheckWindow(cluster, node, replica.Raft);
    }

    /// <summary>
    /// I9: the configuration in force is the last one in the log, or else that of the state. At most one is not committed.
    /// </summary>
    private static void CheckConfiguration(InvariantChecker cluster, SimulatedNode node, RaftNode raft)
    {
        Configuration? inForce = null;
        var uncommitted = 0;
        for (var index = raft.Last.Index; index >= raft.Log.FirstInMemory && index > LogIndex.Zero; index = index.Previous)
        {
            if (raft.Log[index].Kind != EntryKind.Configuration)
                continue;
            inForce ??= Configuration.Decode(raft.Log[index].Payload.Span);
            uncommitted += index > cluster.CommittedLog.Last ? 1 : 0;
        }

        inForce ??= cluster.CommittedLog.ConfigurationAt(raft.Log.FirstInMemory.Previous);
        if (inForce is not null && !inForce.Encode().AsSpan().SequenceEqual(raft.Configuration.Encode()))
            cluster.Fail("I9 the configuration in force is the log's last", $"the configuration of node {node.Label} differs from the one in its log");
        if (uncommitted > 1)
            cluster.Fail("I9 at most one uncommitted configuration", $"the log of node {node.Label} holds {uncommitted} that are not committed");
        if (raft.CommittedConfiguration.Index is var announced && announced > cluster.CommittedLog.Last)
            cluster.Fail("I9 only committed members are announced", $"node {node.Label} announces those at {announced}");
    }

    /// <summary>I14: what is in flight to a follower, dead or slow, is bounded in appends and in bytes (pitfall F03).</summary>
    private static void CheckInflight(InvariantChecker cluster, SimulatedNode node, RaftNode raft)
    {
        if (raft.Role != RoleName.Leader)
            return;
        var limits = node.Options.Tuning.RaftOf(node.Options);
        foreach (var follower in raft.Status.Followers)
        {
            if (follower.State != nameof(ProgressState.Replicate))
                continue;
            var (bytes, largest) = (0L, 0L);
            for (var index = follower.Matched.Next; index < follower.Next; index = index.Next)
            {
                // Entries that are no longer in memory were sent from disk. Leaving them out only makes the sum too small.
                var sizeBytes = index >= raft.Log.FirstInMemory ? raft.Log[index].SizeBytes : 0;
                (bytes, largest) = (bytes + sizeBytes, Math.Max(largest, sizeBytes));
            }

            // The last append may exceed the limit by its own size.
            if (bytes > limits.InflightBytesMax + limits.AppendBytesMax + largest)
                cluster.Fail("I14 queues are bounded", $"{bytes} bytes are in flight from node {node.Label} to {follower.Node}; the limit is {limits.InflightBytesMax}");

            // If an append may have only one byte, it still has one entry.
            if (limits.AppendBytesMax == 1 && follower.Next.Value - follower.Matched.Value - 1 > (ulong)limits.InflightAppendsMax)
                cluster.Fail("I14 queues are bounded", $"{follower.Next.Value - follower.Matched.Value - 1} appends are in flight from node {node.Label} to {follower.Node}; the limit is {limits.InflightAppendsMax}");
        }
    }

    /// <summary>I14: the number of applied entries in memory is bounded.</summary>
    private static void CheckWindow(InvariantChecker cluster, SimulatedNode node, RaftNode raft)
    {
        var windowBytes = node.Options.Tuning.Raft.WindowBytes;
        var bytes = 0L;
        for (var index = raft.Log.FirstInMemory; index <= raft.Log.Applied && bytes <= windowBytes; index = index.Next)
            bytes += raft.Log[index].SizeBytes;
        if (bytes > windowBytes)
            cluster.Fail("I14 applied entries are released", $"node {node.Label} holds more than {windowBytes} bytes of entries that it has applied");
    }

    /// <summary>I14: what waits is bounded.</summary>
    private static void CheckBounds(InvariantChecker cluster, SimulatedNode node, RunningReplica replica)
    {
        var options = node.Options;
        var raft = replica.Raft;
        var tuning = options.Tuning.RaftOf(options);
        if (raft.Role != RoleName.Leader)
            return;
        // Committed entries do not count, though a leader that has just started may not know that they are committed.
        var committed = raft.Commit > cluster.CommittedLog.Last ? raft.Commit : cluster.CommittedLog.Last;
        long uncommitted = 0;
        for (var index = committed.Next; index <= raft.Last.Index; index = index.Next)
            uncommitted += raft.Log[index].SizeBytes;
        // A new leader takes over what it finds, and adds entries of its own, which are never refused.
        if (uncommitted > 2L * tuning.UncommittedBytesMax)
            cluster.Fail("I14 queues are bounded", $"node {node.Label} holds {uncommitted} bytes that are not committed; the limit is {tuning.UncommittedBytesMax}");
    }
}
