namespace Lutra.StateMachines;

/// <summary>
/// When a snapshot is due in one copy. It is due first in the copy that has given the most results, and last in one that may be wrong.
/// </summary>
internal sealed class SnapshotPolicy(StateMachineOptions options, CopyStatus status)
{
    // Bounds the history that the snapshots of a slowly changing state cause.
    private const double TimedBytesPerSecond = 2000;
    private const double SavedBytesPerSecond = 10_000_000;

    /// <summary>How often the copy postpones a snapshot that is due. Stronger evidence against it makes it wait longer.</summary>
    public int Postponements(CopyStatus.Progress now) => status.DoubtOf(now) switch
    {
        { IsRefuted: true } => 2,
        not null => 1,
        null => now.Standing is { Weight: 0, IsKnownToDiffer: true } or { IsContested: true } ? 1 : 0,
    };

    /// <summary>Whether the copy's next batch of commands should ask for a snapshot.</summary>
    public bool IsDueBySize(CopyStatus.Progress now, int postponements)
    {
        var bytes = LogBytesMax(now) + (postponements * options.PostponedBytes);
        return now.Cursor is not null && now.LogBytes >= (now.Standing.IsMainWriter ? bytes : bytes + (LogBytesMax(now) / 4));
    }

    /// <summary>Whether the log is so long that its writers must be postponing, so that a copy without commands has to act.</summary>
    public bool IsNeglected(CopyStatus.Progress now) =>
        Postponements(now) == 0 && now.LogBytes >= LogBytesMax(now) + (options.PostponedBytes / 2);

    /// <summary>The time from a command until the main writer asks for a snapshot.</summary>
    public TimeSpan Interval(SnapshotHead head) =>
        TimeSpan.FromSeconds(Math.Max(options.SnapshotAfter.TotalSeconds, head.StateBytes / TimedBytesPerSecond));

    /// <summary>The time within which a running process reacts to the log, even if it is serializing the state.</summary>
    public TimeSpan ResponseTime(SnapshotHead head) => options.ResponseTime + TimeSpan.FromSeconds(head.StateBytes / SavedBytesPerSecond);

    /// <summary>The weight that a writer must exceed to store a snapshot before this copy; null if none goes before it.</summary>
    public long? YieldsAbove(CopyStatus.Progress now, bool isStopping) => now.Standing switch
    {
        _ when status.DoubtOf(now) is not null => 0,
        { HasIgnoredData: true } when isStopping => now.Standing.Weight / Standing.FarMore,
        { IsMainWriter: false } => now.Standing.Weight,
        _ => null,
    };

    /// <summary>Why the copy must not store a snapshot when it stops; null if it may.</summary>
    public string? ObjectionToFinal(CopyStatus.Progress now) => status.DoubtOf(now)?.Describe().Message ?? now.Standing switch
    {
        { Weight: 0, IsKnownToDiffer: true } => "This copy has submitted none of them, and is known to differ from those that have.",
        { Weight: 0, HasReplayed: true } => "This copy has submitted none of them, and has itself replayed them.",
        { IsContested: true } => "A process that has submitted far more of them is in doubt, and this copy may be the wrong one.",
        { Weight: 0, HasOlderWriter: true } or { IsMainWriter: false, HasThrownForOlderWriter: true } =>
            "A process with Lutra 0.7.0 or earlier has submitted some, and may still be running.",
        _ => null,
    };

    private long LogBytesMax(CopyStatus.Progress now) => Math.Max(options.SnapshotAfterBytes, now.Cursor?.Head.StateBytes ?? 0);
}
