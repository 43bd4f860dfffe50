using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Maintenance;

/// <summary>
/// Applies the size limit of the history. Every voter does so for its own disk, so the smallest one decides. The limit spares the last five
/// minutes. Only a lack of room cuts those, and never below <see cref="HistoryLimits.MinimumBytes"/>. Loop only.
/// </summary>
/// <param name="offer">Passes a command to the leader, which may never get it.</param>
internal sealed class HistorySize(
    ReplicaContext context, RaftNode raft, KeyspaceStore keyspace, HistoryAges ages, DiskSpace disk, Action<Command> offer)
{
    // A compaction leaves some space below the limit, so that the next one is not due at once.
    private const double KeptShare = 0.9;

    // The size is an estimate, so an early cut spares more than the minimum. It waits until it would free a part of that.
    private const double SparedShare = 1.1;
    private const double CutAboveShare = 1.25;

    private const long EstimateWithoutRoomMillis = 200;
    private const long RetryMillisMin = 500;
    private const long RetryMillisMax = 60_000;

    private readonly TableStore tables = keyspace.Tables;
    private (Revision Revision, long TableBytes) estimated;
    private long estimatedMillis = context.Node.Clock.NowMillis;
    private long nextLimitCheckMillis;

    // The last compaction that this node has offered, until it is applied here. The wait before it is repeated doubles each time.
    private (CompactCommand Command, bool IsForRoom)? offered;
    private (long AtMillis, long WaitMillis) retry;

    /// <summary>Whether history is about to be cut for room, or may be once it has been measured.</summary>
    public bool CanMakeRoom => HasLimit && (RevisionForRoom > keyspace.CompactRevision.Value || !IsMeasured);

    /// <summary>Whether another member, whose disk may be smaller, could have history to cut.</summary>
    public bool MayBeCut => HasLimit && tables.History.OldBytes > 0;

    /// <summary>What to add to a refusal for lack of space, if the history is a cause that only the operator can remove.</summary>
    public string Advice => keyspace.Reverts.Ids is [.., var revert]
        ? $" An unfinished undo or revert keeps the history since revision {revert.Revision}. Run it again before you compact."
        : tables.Sizes is var sizes && sizes.OldBytes <= sizes.TableBytes / 10 ? ""
        : $" Old versions of keys take {sizes.HistoryBytes >> 20} MiB. If you have nothing to undo, discard them with 'lutra compact'"
            + (ages.Limits.Bytes == 0 ? $", or set {Options.Names[OptionTable.AutoCompactionSize]}." : ".");

    private LutraNodeOptions Options => context.Options;

    private bool HasLimit => ages.Limits.Bytes > 0 && keyspace.Following is not { IsReadOnly: true }
        && keyspace.Alarms.Check(new CompactCommand(keyspace.Revision)) is null;

    private long LimitBytes => ages.Limits.Bytes is > 0 and var bytes ? bytes : long.MaxValue;

    private long MinimumBytes => ages.Limits.MinimumBytes(Options, disk.TotalBytes);

    private bool IsFlushWorthwhile => tables.Sizes.MemtableBytes > MinimumBytes / 8;

    private bool IsMeasured => !IsFlushWorthwhile && tables.History is var history
        && history.TableBytes == tables.Sizes.TableBytes && history.AppliedIndex == tables.Applied.Index.Value;

    // An old estimate lacks only the newest history, so it errs toward keeping more.
    private long RevisionForLimit => tables.History.Bytes > LimitBytes
        ? keyspace.Reverts.Limit(Math.Min((long)tables.History.FloorToKeep((long)(LimitBytes * KeptShare)), ages.ProtectedRevision))
        : 0;

    // The index of changes does not count. It may be half of what a script with small values has written, which must stay revertible.
    private long RevisionForRoom =>
        tables.History is var history && history.OldBytes - history.ResolutionBytes > MinimumBytes * CutAboveShare
            ? keyspace.Reverts.Limit((long)history.FloorToSpare((long)(MinimumBytes * SparedShare) + history.ResolutionBytes))
            : 0;

    // During an upgrade the leader alone decides, as in the earlier release.
    private bool MayCompact => HasLimit && (keyspace.FeatureLevel >= Feature.History.Level
        ? raft.Leader is not null && raft.Configuration.IsVoter(raft.Id)
        : raft.Role == RoleName.Leader && keyspace.FeatureLevel >= Feature.Auth.Level);

    /// <param name="lacksRoom">See <see cref="SpaceMonitor.LacksRoom"/>.</param>
    public void Tick(long nowMillis, bool lacksRoom)
    {
        var checkMillis = (long)Options.Tuning.HistoryCheckInterval.TotalMilliseconds;
        var needsRoom = lacksRoom && HasLimit;
        if (nowMillis - estimatedMillis >= (needsRoom ? Math.Min(checkMillis, EstimateWithoutRoomMillis) : checkMillis))
            Estimate(nowMillis, needsRoom);
        LogIfApplied();
        if (!(needsRoom || nowMillis >= nextLimitCheckMillis) || !MayCompact)
            return;
        nextLimitCheckMillis = nowMillis + checkMillis;
        var (forLimit, forRoom) = (RevisionForLimit, needsRoom ? RevisionForRoom : 0);
        var upTo = Math.Max(forLimit, forRoom);
        if (upTo > keyspace.CompactRevision.Value && (offered is null || nowMillis >= retry.AtMillis))
            Offer(new Revision(upTo), isForRoom: forRoom > forLimit, nowMillis);
    }

    /// <summary>
    /// The tables renew the estimate only when they have grown by an eighth. That may be far more than the limit, and a deletion turns
    /// data into history without any growth. The estimate lacks the memtables.
    /// </summary>
    private void Estimate(long nowMillis, bool needsRoom)
    {
        if (needsRoom && IsFlushWorthwhile)
            tables.RequestFlush();
        var current = (keyspace.Revision, tables.Sizes.TableBytes);
        var isRelevant = Math.Max(current.TableBytes, tables.History.Bytes) > Math.Min(LimitBytes, Options.Tuning.HistoryWarningBytes);
        if (needsRoom ? !IsMeasured : isRelevant && current != estimated)
            tables.Reclaim();
        (estimated, estimatedMillis) = (current, nowMillis);
    }

    private void Offer(Revision upTo, bool isForRoom, long nowMillis)
    {
        CoveragePoints.HistoryCutForRoom.HitIf(isForRoom);
        var waitMillis = offered is null ? RetryMillisMin : Math.Min(2 * retry.WaitMillis, RetryMillisMax);
        var cause = isForRoom ? CompactionCause.LackOfRoom : CompactionCause.SizeLimit;
        var command = new CompactCommand(upTo, keyspace.FeatureLevel >= Feature.History.Level ? cause : CompactionCause.Request);
        (offered, retry) = ((command, isForRoom), (nowMillis + waitMillis, waitMillis));
        offer(command);
    }

    private void LogIfApplied()
    {
        if (offered is not var (command, isForRoom) || keyspace.CompactRevision < command.Revision)
            return;
        offered = null;
        var reason = isForRoom
            ? "the disk or the quota is nearly full"
            : $"the history exceeded {Options.Names[OptionTable.AutoCompactionSize]}";
        context.Node.Log(
            isForRoom ? NodeEventLevel.Warning : NodeEventLevel.Information,
            $"Compacted up to revision {command.Revision}, because {reason}");
    }
}
