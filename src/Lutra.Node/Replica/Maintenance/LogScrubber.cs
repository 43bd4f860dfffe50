using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>Reads the log once a round, as much at a time as it is allowed to, because reading checks it.</summary>
internal sealed class LogScrubber(ReplicatedLog log, IScheduler scheduler) : IStage
{
    private const int StepBytes = 256 * 1024;

    private LogIndex next;
    private long allowedBytes;
    private volatile bool isDone = true;

    public string Name => "log scrubber";

    public StageKind Kind => StageKind.Background;

    /// <summary>Thread-safe. What was allowed and not used does not add up.</summary>
    public void Allow(long bytes)
    {
        if (isDone)
            return;
        Volatile.Write(ref allowedBytes, bytes);
        scheduler.Ready(this);
    }

    /// <summary>Thread-safe.</summary>
    public void BeginRound() => isDone = false;

    public bool Step()
    {
        if (isDone || Volatile.Read(ref allowedBytes) <= 0)
            return false;
        if (next <= log.Start.Index)
            next = log.Start.Index.Next;
        try
        {
            var entries = log.Read(next, log.Last.Index, StepBytes);
            if (entries.Count > 0)
            {
                next = entries[^1].Index.Next;
                Interlocked.Add(ref allowedBytes, -entries.Sum(entry => (long)entry.SizeBytes));
                return true;
            }
        }
        catch (DiskException)
        {
            // The log itself notes damage.
        }

        (next, isDone) = (LogIndex.Zero, true);
        return false;
    }
}
