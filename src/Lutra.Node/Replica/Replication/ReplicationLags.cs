using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Transfer;
using Lutra.Raft;

namespace Lutra.Node.Replica.Replication;

/// <summary>Tracks for how long a leader's followers have been behind, and which log entries they still need. Loop only.</summary>
internal sealed class ReplicationLags(ReplicaContext context, RaftNode raft, Transfers transfers)
{
    private readonly Dictionary<NodeId, Lag> lags = [];

    /// <summary>The follower has lacked a committed entry for at least this long.</summary>
    public TimeSpan Of(NodeId follower) =>
        lags.TryGetValue(follower, out var lag) ? TimeSpan.FromMilliseconds(context.Node.Clock.NowMillis - lag.AwaitedSinceMillis) : TimeSpan.Zero;

    /// <param name="flushed">The log could be truncated up to here.</param>
    public void Tick(long nowMillis, LogIndex flushed)
    {
        var followers = raft.Role == RoleName.Leader ? raft.Status.Followers : [];
        foreach (var follower in followers)
        {
            if (!lags.TryGetValue(follower.Node, out var lag))
                lags[follower.Node] = lag = new Lag();
            if (follower.Matched >= lag.Awaited)
                (lag.Awaited, lag.AwaitedSinceMillis) = (raft.Commit, nowMillis);

            var transfer = transfers.To(follower.Node);
            if (transfer is null && follower.Matched >= flushed)
                lag.HeardMillis = null;
            else if (IsLive(follower) && (lag.HeardMillis is not null || follower.Matched > lag.Matched))
                lag.HeardMillis = nowMillis;
            else if (transfer is { Window.HasStarted: true })
                lag.HeardMillis = transfer.Window.ProgressMillis;
            lag.Matched = follower.Matched;
        }

        if (lags.Count > followers.Count)
        {
            foreach (var gone in lags.Keys.Except(followers.Select(follower => follower.Node)).ToArray())
                lags.Remove(gone);
        }
    }

    /// <summary>The index after which a follower needs entries, between the <paramref name="start"/> of the log and <paramref name="flushed"/>.</summary>
    public LogIndex OldestNeeded(LogIndex start, LogIndex flushed)
    {
        var (oldest, nowMillis) = (flushed, context.Node.Clock.NowMillis);
        foreach (var follower in raft.Status.Followers)
        {
            var mayResume = nowMillis - lags.GetValueOrDefault(follower.Node)?.HeardMillis <= context.Options.Tuning.CatchUpIdleMillisMax;
            var has = transfers.To(follower.Node)?.Tables.Applied.Index ?? follower.Matched;
            if ((IsLive(follower) || mayResume) && has >= start && has < oldest)
                oldest = has;
        }

        return oldest;
    }

    // On a slow link the offer of a state waits behind earlier data. If the log moved on meanwhile, every offer would arrive too late.
    private bool IsLive(FollowerStatus follower) =>
        (follower.RecentlyActive || transfers.To(follower.Node) is not null) && context.Peers.HelloOf(follower.Node) is not null;

    private sealed class Lag
    {
        /// <summary>What the follower had acknowledged at the last tick.</summary>
        public LogIndex Matched { get; set; }

        /// <summary>The commit index at <see cref="AwaitedSinceMillis"/>. Both are renewed when the follower has it.</summary>
        public LogIndex Awaited { get; set; }

        public long AwaitedSinceMillis { get; set; }

        /// <summary>
        /// When a follower that has begun to catch up, from the log or a snapshot, was last heard. It keeps its claim on the log across a broken
        /// connection. Null for any other follower, so that the log is not retained for one that has just failed.
        /// </summary>
        public long? HeardMillis { get; set; }
    }
}
