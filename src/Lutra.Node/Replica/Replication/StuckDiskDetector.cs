using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Replication;

/// <summary>
/// Detects a disk that accepts writes but does not complete them. After 20 s the node stops. Counts ticks, so that a paused
/// process does not blame its disk. A full disk does answer. Loop only.
/// </summary>
/// <param name="isFull">Whether the log waits for disk space.</param>
internal sealed class StuckDiskDetector(RaftNode raft, LutraNodeOptions options, string location, Func<bool> isFull, Action<Exception> failed)
{
    private HardState? hardStateUnderWay;
    private int ticksWithoutAnswer;

    /// <summary>For how long the log has been waiting for the disk.</summary>
    public long WaitMillis => (long)ticksWithoutAnswer * options.HeartbeatIntervalMillis;

    /// <summary>A write started; it may contain a hard state.</summary>
    public void Asked(HardState? hardState) => hardStateUnderWay = hardState ?? hardStateUnderWay;

    public void HardStatePersisted(HardState hardState)
    {
        if (hardStateUnderWay == hardState)
            hardStateUnderWay = null;
        Answered();
    }

    /// <summary>A write completed.</summary>
    public void Answered() => ticksWithoutAnswer = 0;

    public void Tick()
    {
        var waits = hardStateUnderWay is not null || raft.Durable < raft.Last.Index;
        ticksWithoutAnswer = waits && !isFull() ? ticksWithoutAnswer + 1 : 0;
        if (WaitMillis < options.Tuning.StuckDiskStopsAfterMillis)
            return;
        CoveragePoints.StuckDiskStopsNode.Hit();
        failed(new DiskStuckException(location, "write to the log", options.Tuning.StuckDiskStopsAfterMillis / 1000));
    }
}
