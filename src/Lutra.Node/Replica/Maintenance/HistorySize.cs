using Lutra.Keyspace.Store;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>Keeps the estimate of the history's size current, and applies its limit. Loop only, unless noted.</summary>
internal sealed class HistorySize(LutraNodeOptions options, TableStore tables, KeyspaceStore keyspace, HistoryAges ages)
{
    // A compaction leaves some space below the limit, so that the next one is not due at once.
    private const double KeptShare = 0.9;

    private readonly long limitBytes = options.HistoryRetentionBytes > 0 ? options.HistoryRetentionBytes : long.MaxValue;
    private (Revision Revision, long TableBytes) estimated;
    private long nextCheckMillis;

    /// <summary>The revision to compact up to because the history is too large; 0 if it is not. Thread-safe.</summary>
    public long ExcessRevision => tables.History is var history && history.Bytes > limitBytes
        ? Math.Min((long)history.FloorToKeep((long)(limitBytes * KeptShare)), ages.ProtectedRevision)
        : 0;

    public void Tick(long nowMillis)
    {
        if (nowMillis < nextCheckMillis)
            return;
        nextCheckMillis = nowMillis + (long)options.Tuning.HistoryCheckInterval.TotalMilliseconds;

        // The tables renew the estimate only when they have grown by an eighth. That may be far more than the limit, and a deletion
        // turns data into history without any growth.
        var current = (keyspace.Revision, tables.Sizes.TableBytes);
        var isRelevant = Math.Max(current.TableBytes, tables.History.Bytes) > Math.Min(limitBytes, options.Tuning.HistoryWarningBytes);
        if (isRelevant && current != estimated)
            tables.Reclaim();
        estimated = current;
    }
}
