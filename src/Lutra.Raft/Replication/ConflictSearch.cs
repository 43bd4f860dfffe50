using Lutra.Raft.Log;

namespace Lutra.Raft.Replication;

/// <summary>
/// Finds the last common entry of a leader's and a follower's log, with about one request for each conflicting term (Raft paper, end of
/// section 5.3; pitfall L08).
/// </summary>
internal static class ConflictSearch
{
    /// <summary>
    /// The hint of a follower that does not have the leader's <paramref name="previous"/>: the end of its log if that is too short, or else
    /// the conflicting term with its first index, but not below its <paramref name="commit"/> index, up to which the logs are equal.
    /// </summary>
    public static LogPosition Hint(TermHistory follower, LogIndex previous, LogIndex commit)
    {
        if (follower.TermAt(previous) is not { } term)
            return follower.Last;
        var first = follower.FirstOfTermAt(previous);
        return new LogPosition(first > commit ? first : commit, term);
    }

    /// <summary>
    /// The next index that the leader tries. If it has the hint's position, the logs are equal there. Otherwise they differ there, and can
    /// be equal only where the leader's term is at most the hint's, because terms never decrease along a log.
    /// </summary>
    public static LogIndex Next(TermHistory leader, LogIndex previous, LogPosition hint)
    {
        if (hint.Index < previous && leader.Holds(hint))
            return hint.Index.Next;
        var differs = hint.Index < previous ? hint.Index : previous;
        return leader.LastWithTermAtMost(hint.Term, differs.Previous).Next;
    }
}
