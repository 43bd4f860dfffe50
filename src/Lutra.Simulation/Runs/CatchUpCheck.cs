using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs.Faults;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Liveness under continuing writes: a follower that needs a snapshot must catch up over a slow link, while writes go on at a third of the
/// link's bandwidth.
/// </summary>
internal static class CatchUpCheck
{
    // The writes during the transfer must exceed what the log keeps anyway. With larger segments that would make runs slow.
    private const int KeptBytesMax = 48 * 1024;
    private const int TransferMillis = 4000;

    // More than is written during a transfer.
    private const int QueuedBytesMax = 256 * 1024;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    /// <summary>The violation, or null.</summary>
    public static string? Run(FaultContext context, SimulatedNode leader, SimulatedNode follower, Func<Func<bool>, TimeSpan, bool> until)
    {
        var keptBytes = leader.Options.SegmentSizeBytes + leader.Options.MemtableBytes;
        // With a quota, the writes would be refused and leave the store full.
        if (keptBytes > KeptBytesMax || leader.Options.QuotaBytes > 0)
            return null;

        // Unlike a real node's, a simulated queue can be smaller than the window of appends. Over a slow link it then drops most of them.
        if (leader.Options.Tuning.Peers.QueueBytesMax < Math.Min(leader.Options.Tuning.Raft.InflightBytesMax, QueuedBytesMax))
            return null;
        context.Note(follower, "is killed, and returns over a slow link while writes continue");
        follower.Kill();
        using var writes = new SteadyWrites(context.Scheduler, leader);
        until(() => writes.SentBytes >= 5 * keptBytes, Within);
        var bandwidth = Math.Max(writes.SentBytes, leader.Loop?.Replica?.Tables.Sizes.TableBytes ?? 0) / TransferMillis;
        // At most twenty writes a second, which even a window of one entry can replicate.
        writes.BytesPerMillisecond = Math.Min(bandwidth / 3.0, SteadyWrites.ValueBytes / 50.0);
        foreach (var node in context.Cluster.Nodes)
            context.Network.Slow(node.Host, follower.Host, Within, TimeSpan.Zero, bandwidth);
        context.Supervisor.Start(follower);
        // A follower that keeps pace may always lack the newest entries, so it gets a second to reach a commit index.
        var hasCaughtUp = false;
        for (var second = 0; second < Within.TotalSeconds && !hasCaughtUp; second++)
        {
            var commit = leader.Loop?.Replica?.Raft.Commit;
            hasCaughtUp = until(() => follower.Loop?.Replica?.Keyspace.Applied.Index >= commit, TimeSpan.FromSeconds(1));
        }

        context.Network.ClearSlowness();
        return hasCaughtUp ? null : $"node {follower.Label} has not caught up at {bandwidth} KB/s within {Within} of continuing writes";
    }
}
