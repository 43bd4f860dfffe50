using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>
/// Truncates the log up to what the tables contain, except for what a leader's followers still need: the entries after a state that is being
/// sent, and those that a follower has not acknowledged. On a link faster than the writes, less is written during a transfer than the tables
/// hold, so a bound of twice their size lets it finish. Every node also retains what the backup lacks, within the same bound. Loop only.
/// </summary>
internal sealed class LogRetention(ReplicaContext context, ReplicaStorage storage, ReplicationLags lags)
{
    private readonly LogRepair repair = new(context.Node, storage);
    private LogPosition flushed;
    private LogIndex truncated;
    private bool isSuspended;

    // Until the backup has asked its destination, it may need everything.
    private ulong backupNeedsAfter = context.Options.Backup is null ? ulong.MaxValue : 0;

    /// <summary>Thread-safe.</summary>
    public void RetainForBackup(LogIndex after) => Volatile.Write(ref backupNeedsAfter, after.Value);

    /// <summary>Stops truncating the log, because the tables are going to be replaced.</summary>
    public void Suspend() => isSuspended = true;

    public void Flushed(LogPosition durable)
    {
        flushed = durable;
        Truncate(isDiskShort: false);
    }

    public void Tick(long nowMillis, bool isDiskShort)
    {
        lags.Tick(nowMillis, flushed.Index);
        Truncate(isDiskShort);
        if (!isSuspended)
            repair.Tick(nowMillis, flushed);
    }

    private void Truncate(bool isDiskShort)
    {
        if (isSuspended || truncated >= flushed.Index)
            return;
        var (upTo, backup) = (lags.OldestNeeded(storage.Log.Start.Index, flushed.Index), new LogIndex(Volatile.Read(ref backupNeedsAfter)));
        var isFull = (upTo < flushed.Index || backup < flushed.Index) && (isDiskShort || IsOverLimit());
        if (isFull && backup < upTo && truncated < upTo)
        {
            // The backup gives way first. Followers do at a later tick, if this was not enough.
            context.Node.Log(
                NodeEventLevel.Warning,
                $"The log cannot grow beyond {storage.Log.Sizes.FileBytes} bytes for the backup, which is behind and may get a gap.");
            RetainForBackup(new LogIndex(ulong.MaxValue));
            backup = upTo;
        }
        else if (isFull && upTo < flushed.Index)
        {
            context.Node.Log(
                NodeEventLevel.Warning,
                $"The log cannot grow beyond {storage.Log.Sizes.FileBytes} bytes for a follower that is behind; it will need a new "
                + "snapshot. Its link or disk is too slow for the write rate.");
            upTo = backup = flushed.Index;
        }

        CoveragePoints.LogRetainedForFollower.HitIf(upTo < flushed.Index);
        upTo = backup < upTo ? backup : upTo;
        if (upTo <= truncated)
            return;
        truncated = upTo;
        storage.Log.CutThrough(upTo);
    }

    private bool IsOverLimit()
    {
        var limitBytes = Math.Max(context.Options.Tuning.RetainedLogBytes, 2 * storage.Tables.Sizes.TableBytes);
        return storage.Log.IsFull || storage.Log.Sizes.FileBytes > Math.Min(limitBytes, context.Node.Files.Room.FreeBytes);
    }
}
