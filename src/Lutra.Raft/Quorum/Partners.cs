using System.Collections.Immutable;
using Lutra.Raft.Replication;

namespace Lutra.Raft.Quorum;

/// <summary>
/// A partner is a follower that forms a quorum with the leader alone, as both followers of three voters do. It needs no third node to
/// commit or to read, which saves it a round trip (docs/design/decisions/one-round-trip.md). A leader has one instance for its term.
/// </summary>
internal sealed class Partners(RaftState state, Followers followers)
{
    private const int SlowForEntries = 32;

    private LogIndex highestOffer;

    // An offer, and since when the leader has waited for its commit.
    private (LogIndex Index, long Tick) awaited;

    // The commit index at the last two half election timeouts. A voter that lacks the older one has a stalled disk.
    private (LogIndex Older, LogIndex Newer) commits;

    /// <summary>The highest index that any node may have committed: a partner commits an offer before the leader knows.</summary>
    public LogIndex ReadIndex => highestOffer > state.Commit ? highestOffer : state.Commit;

    /// <summary>Whether offers remain uncommitted, for example because the followers' disks are full.</summary>
    public bool AreStalled => awaited.Index > state.Commit && state.NowTick - awaited.Tick > state.Options.ElectionTicks / 2;

    public void Tick()
    {
        if (awaited.Index <= state.Commit)
            awaited = (highestOffer, state.NowTick);
        if (state.NowTick % Math.Max(1, state.Options.ElectionTicks / 2) == 0)
            commits = (commits.Newer, state.Commit);
        FindSlow();
    }

    /// <summary>Called at each tick and before each commit. A follower that still lacks the previous commit is slow for a while.</summary>
    public void FindSlow()
    {
        foreach (var follower in followers.All)
        {
            if (state.Options.AppliesBeforeDurable && follower.Matched < state.Commit)
                follower.SlowUntil = new LogIndex(state.Log.Last.Index.Value + SlowForEntries);
        }
    }

    /// <summary>Whether the follower should be told of a commit that it was offered, because it would wait for its disk.</summary>
    public bool AwaitsCommit(Progress follower) =>
        state.Commit < follower.SlowUntil && follower.Matched < state.Commit && follower.CommitAnnounced < state.Commit
        && follower.CommitAnnounced < follower.Offered;

    public bool Contains(NodeId follower)
    {
        var configuration = state.Configuration;
        return IsMajority(configuration.Voters, follower)
            && (!configuration.IsJoint || IsMajority(configuration.OutgoingVoters, follower))
            && state.SupportsOffers(follower);
    }

    /// <summary>Makes the <see cref="AppendRequest.Offer"/> of a message that ends with <paramref name="last"/>.</summary>
    public LogIndex Offer(Progress follower, LogIndex last)
    {
        var index = state.Log.Durable < last ? state.Log.Durable : last;
        if (index <= state.Commit || follower.State != ProgressState.Replicate || !Contains(follower.Node))
            return LogIndex.Zero;

        // Once an entry of this term is committed, all uncommitted ones are of this term too, and may be counted (pitfall L01).
        if (state.Log.TermAt(state.Commit) != state.Term)
            return LogIndex.Zero;

        // The leader is always the first to know that a configuration is committed.
        if (state.Configurations.ActiveIndex > state.Commit)
            return LogIndex.Zero;

        // If the partner has died, or died now, reads would wait until the other voter had the entry.
        if (!follower.IsLive(state) || HasLaggingVoter(follower, index))
            return LogIndex.Zero;

        if (follower.Offered < index)
            follower.Offered = index;
        if (highestOffer < index)
            highestOffer = index;
        return index;
    }

    /// <summary>Whether no partner can have committed more than this leader has by now, when <paramref name="round"/> began.</summary>
    public bool NoneWasAhead(ulong round)
    {
        foreach (var follower in followers.All)
        {
            if (follower.Offered > state.Commit && (follower.Reported.Round < round || follower.Reported.Durable > state.Commit))
                return false;
        }

        return true;
    }

    private bool HasLaggingVoter(Progress except, LogIndex index)
    {
        foreach (var follower in followers.All)
        {
            var lags = follower.State != ProgressState.Replicate || follower.Next <= index || follower.Matched < commits.Older;
            if (follower != except && follower.IsLive(state) && lags && state.Configuration.IsVoter(follower.Node))
                return true;
        }

        return false;
    }

    private bool IsMajority(ImmutableSortedSet<NodeId> voters, NodeId follower) =>
        (voters.Contains(state.Id) ? 1 : 0) + (voters.Contains(follower) ? 1 : 0) >= Majority.Of(voters.Count);
}
