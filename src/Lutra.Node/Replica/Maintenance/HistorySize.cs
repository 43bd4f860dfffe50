using Lutra.Keyspace.Store;
using Lutra.Node.Model.Options;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>Keeps the estimate of the history's size current, and applies its limit. Loop only, unless noted.</summary>
internal sealed class HistorySize(LutraNodeOptions options, TableStore tables, KeyspaceStore keyspace, HistoryAges ages)
{
    // A compaction leaves some space below the limit, so that the next one is not due at once.
    private const double KeptShare = 0.9;

    // A history of this size is not what fills a store.
    private const long NegligibleBytesMax = 1 << 20;

    private (Revision Revision, long TableBytes) estimated;
    private long nextCheckMillis;
    private long revisionForRoom;

    /// <summary>The revision to compact up to because the history is too large; 0 if it is not. Thread-safe.</summary>
    public long ExcessRevision => tables.History.Bytes > LimitBytes ? Math.Min(FloorToKeep(LimitBytes), ages.ProtectedRevision) : 0;

    /// <summary>The revision to compact up to because space is running out; 0 if it is not. Thread-safe.</summary>
    public long RevisionForRoom => Volatile.Read(ref revisionForRoom);

    /// <summary>Whether history may be given up for space, and there is some. That in the memtables is not estimated yet.</summary>
    public bool CanMakeRoom => ages.Limits.Bytes > 0 && keyspace.Following is not { IsReadOnly: true }
        && keyspace.CompactRevision < keyspace.Revision
        && tables.History.Bytes + tables.Sizes.MemtableBytes > Math.Min(NegligibleBytesMax, LimitBytes / 4);

    /// <summary>What to add to a refusal for lack of space, if the history is a cause that only the operator can remove.</summary>
    public string Advice => ages.Limits.Bytes == 0 && tables.Sizes is var sizes && sizes.OldBytes > sizes.TableBytes / 10
        ? $" Old versions of keys take {sizes.HistoryBytes >> 20} MiB, and have no limit of size. To discard them, run 'lutra compact', "
            + $"or set {options.Names[OptionTable.AutoCompactionSize]}."
        : "";

    private long LimitBytes => ages.Limits.Bytes is > 0 and var bytes ? bytes : long.MaxValue;

    /// <param name="needsRoom">Writes find no space, and no more of it is on its way.</param>
    /// <param name="roomBytes">What may still be written. If that is little, even young history must keep to the limit.</param>
    public void Tick(long nowMillis, bool needsRoom, long roomBytes)
    {
        var isDue = roomBytes < LimitBytes && tables.History.Bytes > LimitBytes;
        Volatile.Write(ref revisionForRoom, needsRoom && CanMakeRoom ? HalfOfHistory() : isDue ? FloorToKeep(LimitBytes) : 0);
        if (nowMillis < nextCheckMillis)
            return;
        nextCheckMillis = nowMillis + (long)options.Tuning.HistoryCheckInterval.TotalMilliseconds;

        // The tables renew the estimate only when they have grown by an eighth. That may be far more than the limit, and a deletion
        // turns data into history without any growth.
        var current = (keyspace.Revision, tables.Sizes.TableBytes);
        var isRelevant = Math.Max(current.TableBytes, tables.History.Bytes) > Math.Min(LimitBytes, options.Tuning.HistoryWarningBytes);
        if (isRelevant && current != estimated)
            tables.Reclaim();
        estimated = current;
    }

    private long FloorToKeep(long bytes) => (long)tables.History.FloorToKeep((long)(bytes * KeptShare));

    /// <summary>Leaves at most half of the history, however young it is. Also halves the revisions, as the estimate may be old.</summary>
    private long HalfOfHistory()
    {
        var (revision, bySize) = (keyspace.Revision.Value, FloorToKeep(Math.Min(LimitBytes, tables.History.Bytes / 2)));
        return Math.Clamp(bySize, revision - ((revision - keyspace.CompactRevision.Value) / 2), revision);
    }
}
