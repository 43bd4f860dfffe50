using Lutra.Node.Model;
using Lutra.Raft;

namespace Lutra.Node.Replica.Placement;

/// <summary>
/// Counts the elections of the last 15 minutes for <c>lutra doctor</c>. Leaves out the first leader that this process sees, and the
/// successor of a leader that shuts down, so that a rolling restart counts for nothing. Loop only.
/// </summary>
internal sealed class RecentElections(NodeClock clock)
{
    public const int WindowMinutes = 15;

    private readonly Queue<long> electedAtMillis = new();
    private (NodeId Leader, Term Term) latest;
    private bool isExpected = true;

    public int Count => electedAtMillis.Count(IsRecent);

    public void PeerIsStopping(NodeId peer) => isExpected |= peer == latest.Leader;

    public void LeaderKnown(NodeId leader, Term term)
    {
        // A node that was cut off finds the same leader again.
        if (term == latest.Term)
            return;
        while (electedAtMillis.TryPeek(out var oldest) && !IsRecent(oldest))
            electedAtMillis.Dequeue();
        if (!isExpected)
            electedAtMillis.Enqueue(clock.NowMillis);
        (latest, isExpected) = ((leader, term), false);
    }

    private bool IsRecent(long atMillis) => clock.NowMillis - atMillis < WindowMinutes * TimeSpan.MillisecondsPerMinute;
}
