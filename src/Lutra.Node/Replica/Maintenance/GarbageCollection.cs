using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Replica.Context;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// While the disk or the quota is short of space, drops everything that was compacted. Regular merges tolerate a share of garbage, and do
/// not run without writes. Loop only.
/// </summary>
internal sealed class GarbageCollection(NodeContext context, TableStore tables, KeyspaceStore keyspace)
{
    // A read that holds compacted versions ends after one or two such periods without progress.
    private const long StallCheckMillis = 1000;

    // What the last collection could drop, and in which tables.
    private (long Revision, int Installations) collected = (-1, 0);
    private bool isRunning;
    private long nextStallCheckMillis;

    /// <summary>A collection is running, has not begun yet, or waits for readers.</summary>
    public bool MayFreeSpace => tables.WriteFailure is null && (isRunning || collected.Revision != CompactRevision);

    public long CompactRevision => keyspace.CompactRevision.Value;

    /// <summary>Call it before space is measured, so that the measurement includes what a finished collection has freed.</summary>
    public void Poll() => isRunning &= tables.IsReclaiming;

    /// <summary>Ends the reads that have stalled and keep garbage from being freed. Called at every tick while space is short.</summary>
    /// <param name="isDiskShort">Replaced tables take space on the disk, but do not count toward the quota.</param>
    public void EndStalledReads(bool isDiskShort)
    {
        if (context.Clock.NowMillis < nextStallCheckMillis)
            return;
        nextStallCheckMillis = context.Clock.NowMillis + StallCheckMillis;
        keyspace.ExpireIdleHolds();
        if (isDiskShort)
            context.AbortStalledDownload();
    }

    /// <summary>Begins a collection, unless nothing has become garbage since the last one.</summary>
    public void Collect()
    {
        var collectable = (keyspace.CollectableRevision, tables.FinishedInstallationSteps);
        if (collectable == collected)
            return;
        CoveragePoints.AllTablesMerged.Hit();
        (collected, isRunning) = (collectable, true);
        tables.MergeAll();
    }
}
