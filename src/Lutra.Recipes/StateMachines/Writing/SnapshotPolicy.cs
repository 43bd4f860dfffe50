using Lutra.Recipes.StateMachines.Copy;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Writing;

/// <summary>When a snapshot is due, and how long a copy waits for other processes.</summary>
internal sealed class SnapshotPolicy(StateMachineOptions options)
{
    // Bounds the history that the snapshots of a slowly changing state cause.
    private const double TimedBytesPerSecond = 2000;
    private const double SavedBytesPerSecond = 10_000_000;

    /// <inheritdoc cref="StateMachineOptions.ResponseTime"/>
    public TimeSpan ResponseTime => options.ResponseTime;

    /// <summary>The same if no stopping process is waiting, which gives a senior that is paused more time.</summary>
    public TimeSpan LongResponseTime => 3 * options.ResponseTime;

    /// <summary>The time after which a process reports on its last commands. By then, a small state has them in a snapshot.</summary>
    public TimeSpan QuietTime => IsTimed ? options.SnapshotAfter + TimeSpan.FromSeconds(1) : Timeout.InfiniteTimeSpan;

    private bool IsTimed => options.SnapshotAfter != Timeout.InfiniteTimeSpan;

    /// <summary>The time from a command until the senior asks for a snapshot.</summary>
    public TimeSpan Interval(SnapshotHead head) => IsTimed
        ? TimeSpan.FromSeconds(Math.Max(options.SnapshotAfter.TotalSeconds, head.StateBytes / TimedBytesPerSecond))
        : Timeout.InfiniteTimeSpan;

    /// <summary>The time within which a running process stores the snapshot that it has asked for.</summary>
    public TimeSpan SavingTime(SnapshotHead head) => options.ResponseTime + TimeSpan.FromSeconds(head.StateBytes / SavedBytesPerSecond);

    /// <summary>The others wait for a quarter more, so that the senior normally needs no invitation.</summary>
    public bool IsDueBySize(CopyStatus.Progress now, CopyState state) =>
        now.HasChanged && now.LogBytes >= LogBytesMax(now) + (state == CopyState.Senior ? 0 : LogBytesMax(now) / 4);

    /// <summary>Whether a snapshot has been put off for so long that any copy stores it, because the log must be trimmed.</summary>
    public bool IsOverdue(CopyStatus.Progress now, TimeSpan dueFor) =>
        dueFor >= options.PostponedTime || now.LogBytes >= LogBytesMax(now) + options.PostponedBytes;

    private long LogBytesMax(CopyStatus.Progress now) => Math.Max(options.SnapshotAfterBytes, now.Cursor?.Head.StateBytes ?? 0);
}
