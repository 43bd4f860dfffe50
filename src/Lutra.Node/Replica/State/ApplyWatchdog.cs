using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.State;

/// <summary>
/// Detects an applier that has work and makes no progress. Counts ticks, so that a paused process does not blame its applier. Loop only.
/// </summary>
internal sealed class ApplyWatchdog(TableStore tables, LutraNodeOptions options, Action<NodeEvent> log)
{
    private const int StalledElectionTimeouts = 5;

    private long lastProgress;
    private long stalledTicks;

    /// <summary>How long committed entries have waited without any progress.</summary>
    public TimeSpan StalledFor => TimeSpan.FromMilliseconds(stalledTicks * options.HeartbeatIntervalMillis);

    public bool IsStalled => stalledTicks >= LimitTicks;

    private long LimitTicks => (long)StalledElectionTimeouts * options.ElectionTicks;

    private string Advice => tables.WriteFailure is DiskFullException
        ? $"The disk of the data directory is full. Free disk space, and the node continues by itself. {DiskFullException.OtherCauses}"
        : "Check the disk of the data directory.";

    /// <param name="progress">Changes whenever the applier advances, also within one entry.</param>
    public void Tick(bool hasWork, long progress)
    {
        if (!hasWork || progress != lastProgress)
        {
            if (IsStalled)
                log(new NodeEvent(NodeEventLevel.Information, "Committed entries are being applied again."));
            (lastProgress, stalledTicks) = (progress, 0);
            return;
        }

        if (++stalledTicks == LimitTicks)
            log(new NodeEvent(NodeEventLevel.Warning, $"No committed entry was applied for {StalledFor.TotalSeconds:F0} s. {Advice}"));
    }
}
