using Lutra.Keyspace.Model;

namespace Lutra.Standby;

/// <summary>The two ends of a session: one member of the source, and the log of this cluster.</summary>
/// <param name="Session">The number that the session's commands carry.</param>
internal sealed record SourceLink(FollowContext Context, SourceMember Member, ulong Session)
{
    /// <summary>Why a watch must not fetch this many revisions; null if it may. A takeover does not wait for a snapshot.</summary>
    /// <param name="bytes">Their estimated size; 0 if it is unknown.</param>
    public string? ReasonToSkip(long backlog, long bytes = 0) =>
        !Member.AffordsBacklog(backlog, bytes) && Context.State.Phase == FollowPhase.Following
            ? $"This cluster is {backlog} revisions behind, and a snapshot costs the source less than a watch."
            : null;

    /// <summary>Returns the source's revision, once the member has applied everything that was committed before the call.</summary>
    /// <exception cref="CopyNeededException">Another cluster answers at the member's address.</exception>
    public async Task<long> RevisionAsync(CancellationToken stop)
    {
        var before = Context.Revision;
        var position = await Member.PositionAsync(stop);
        return position.Cluster == Context.State.SourceCluster && position.Revision >= before
            ? position.Revision
            : throw new CopyNeededException("The source was restored or replaced.");
    }

    /// <summary>Waits until the store has the source's current revision, and returns that.</summary>
    public async Task<long> CatchUpAsync(CancellationToken stop)
    {
        var revision = await RevisionAsync(stop);
        await Context.ReachAsync(revision, stop);
        return revision;
    }
}
