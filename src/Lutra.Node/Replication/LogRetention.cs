using Lutra.Node.Loop;
using Lutra.Node.Transfer;
using Lutra.Raft;

namespace Lutra.Node.Replication;

/// <summary>
/// Truncates the log up to what the tables contain, except for what a leader's followers still need: the entries after a state that is being
/// sent, and those that a follower has not acknowledged. On a link faster than the writes, less is written during a transfer than the tables
/// hold, so a bound of twice their size lets it finish. Loop only.
/// </summary>
internal sealed class LogRetention(ReplicaContext context, RaftNode raft, ReplicaStorage storage, Transfers transfers)
{
    // When each follower that began to receive a state was last heard. It keeps its claim across a broken connection until it has caught up.
    private readonly Dictionary<NodeId, long> catchingUp = [];
    private LogPosition flushed;
    private LogIndex truncated;
    private bool isSuspended;

    /// <summary>Stops truncating the log, because the tables are going to be replaced.</summary>
    public void Suspend() => isSuspended = true;

    public void Flushed(LogPosition durable)
    {
        flushed = durable;
        Truncate(isDiskShort: false);
    }

    public void Truncate(bool isDiskShort)
    {
        if (isSuspended || truncated >= flushed.Index)
            return;
        var upTo = OldestNeeded();
        if (upTo < flushed.Index && (isDiskShort || IsOverLimit()))
        {
            context.Node.Tell(new NodeEvent(
                NodeEventLevel.Warning,
                $"The log cannot grow beyond {storage.Log.Sizes.FileBytes} bytes for a follower that is behind; it will need a new snapshot. Its link or disk is slower than the writes."));
            upTo = flushed.Index;
        }

        CoveragePoints.LogRetainedForFollower.HitIf(upTo < flushed.Index);
        if (upTo == flushed.Index)
            catchingUp.Clear();
        if (upTo <= truncated)
            return;
        truncated = upTo;
        storage.Log.CutThrough(upTo);
    }

    private LogIndex OldestNeeded()
    {
        var (oldest, start, nowMillis) = (flushed.Index, storage.Log.Start.Index, context.Node.Clock.NowMillis);
        foreach (var follower in raft.Status.Followers)
        {
            var transfer = transfers.To(follower.Node);
            var isLive = follower.RecentlyActive && context.Peers.HelloOf(follower.Node) is not null;
            if (transfer is { Window.HasStarted: true } || (isLive && catchingUp.ContainsKey(follower.Node)))
                catchingUp[follower.Node] = isLive ? nowMillis : transfer!.Window.ProgressMillis;
            var mayResume = catchingUp.TryGetValue(follower.Node, out var heardMillis) && nowMillis - heardMillis <= context.Options.Tuning.CatchUpIdleMillisMax;
            var has = transfer?.Tables.Applied.Index ?? follower.Matched;
            if ((isLive || mayResume) && has >= start && has < oldest)
                oldest = has;
        }

        return oldest;
    }

    private bool IsOverLimit()
    {
        var limitBytes = Math.Max(context.Options.Tuning.RetainedLogBytes, 2 * storage.Tables.Sizes.TableBytes);
        return storage.Log.IsFull || storage.Log.Sizes.FileBytes > Math.Min(limitBytes, context.Node.Files.Room.FreeBytes);
    }
}
