using Lutra.Raft.Replication;

namespace Lutra.Raft.Elections;

/// <summary>
/// A transfer of leadership to another voter (pitfall E16). Proposals are refused from the start. <see cref="TimeoutNow"/> is sent once the
/// target has the whole log on disk. Aborted an election timeout after either step, so that a dead target does not block for long.
/// </summary>
internal sealed class LeadershipTransfer(NodeId target, long nowTick)
{
    private long sinceTick = nowTick;

    public NodeId Target { get; } = target;

    /// <summary>The target was told to start an election.</summary>
    public bool IsSent { get; private set; }

    public void Sent(long nowTick)
    {
        Invariant.Holds(!IsSent, "A leadership transfer must notify its target only once.");
        IsSent = true;
        sinceTick = nowTick;
    }

    public bool IsOver(long nowTick, int electionTicks) => nowTick - sinceTick >= electionTicks;

    /// <summary>The voter with the longest log, if possible one that was heard recently; null if there is no other voter.</summary>
    public static NodeId? BestTarget(Configuration configuration, IReadOnlyList<Progress> followers, long heardSinceTick)
    {
        Progress? best = null;
        foreach (var follower in followers)
        {
            if (!configuration.Voters.Contains(follower.Node))
                continue;
            var isHeard = follower.LastHeardTick >= heardSinceTick;
            var bestIsHeard = best?.LastHeardTick >= heardSinceTick;
            if (best is null || (isHeard && !bestIsHeard) || (isHeard == bestIsHeard && follower.Matched > best.Matched))
                best = follower;
        }

        return best?.Node;
    }
}
