using Lutra.Raft;

namespace Lutra.Node.Backup;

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

    public bool IsTooLate(in Entry entry) => Time is var (after, millis) && (long)entry.Index.Value > after && LogContent.TimeOf(entry) > millis;
}
