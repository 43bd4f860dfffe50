using Lutra.Keyspace.History;
using Lutra.Node.Backup.Format;
using Lutra.Raft;

namespace Lutra.Node.Backup.Reading;

/// <summary>How to get to a point: import a base copy, and replay the log after it.</summary>
/// <param name="Bases">The copies that lead there, newest first.</param>
/// <param name="Until">The replay ends here at the latest.</param>
internal sealed record RestorePlan(Survey Survey, IReadOnlyList<BaseCopy> Bases, BackupPoint Until)
{
    public Timeline Timeline => Survey.Timeline;

    /// <summary>The other timelines from which something can be restored.</summary>
    public IReadOnlyList<Survey> Others { get; init; } = [];

    /// <summary>The replay ends when it has reached this revision.</summary>
    public long Revision { get; init; } = long.MaxValue;

    /// <summary>Revisions before this log index belong to another history than <see cref="Revision"/>.</summary>
    public long Since { get; init; }

    /// <summary>After this log index, the replay ends before the first entry with a later time.</summary>
    public (long After, long Millis)? Time { get; init; }

    /// <summary>The earliest time in the log from that entry on.</summary>
    public long LaterMillis { get; init; } = long.MaxValue;

    /// <exception cref="BackupException">A clock that was ahead has dated the entry, so it may have been written in time.</exception>
    public bool IsTooLate(in Entry entry)
    {
        if (Time is not var (after, millis) || (long)entry.Index.Value <= after || !(LogContent.TimeOf(entry) > millis))
            return false;
        if (LogContent.TimeOf(entry) - TimeSearch.SkewMillisMax <= LaterMillis)
            return true;
        throw new BackupException(
            $"The state at {BackupPoint.Format(DateTimeOffset.FromUnixTimeMilliseconds(millis))} is unknown, because a clock was wrong "
            + $"from log index {entry.Index} on. Use a revision instead of a time; 'lutra history --from-backup' lists them.");
    }
}
