namespace Lutra;

/// <summary>Options of a replicated state machine. Changes after it was opened have no effect.</summary>
public sealed class StateMachineOptions
{
    /// <summary>
    /// The highest version that this code can apply. A new state machine begins with it; an existing one keeps its version until
    /// <see cref="Replicated{TState, TCommand, TResult}.EnableVersionAsync"/> raises it. Default: 1.
    /// </summary>
    public int Version { get; set; } = 1;

    /// <summary>The limit for opening, and for a command or a read with all its retries. Default: 30 seconds.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>A snapshot is taken once the log has grown by this much and by the size of the last snapshot. Default: 1 MiB.</summary>
    public int SnapshotAfterBytes { get; set; } = 1024 * 1024;

    /// <summary>
    /// A snapshot is also taken this long after a command, so that copies are compared soon and new code finds few commands to apply again.
    /// A large state waits longer, one second for every 2 KB. Default: 5 seconds.
    /// </summary>
    public TimeSpan SnapshotAfter { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The clock for <see cref="CommandContext.Time"/>. Timeouts always use the system's.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>
    /// Called when this copy differs from another's snapshot or from the senior process in what a command throws, cannot go on, or cannot
    /// store a snapshot. With a handler, a copy that differs from a snapshot continues from it. Without one it stops, so that the
    /// difference does not go unnoticed.
    /// </summary>
    public Action<StateMachineException>? OnProblem { get; set; }

    /// <summary>
    /// Called once for each finding that stops nothing: data of other code that this code lacks a property for, or a shared object or a
    /// comparer that a restart would lose. Without it, findings about the state go to <see cref="OnProblem"/>. A host logs them.
    /// </summary>
    public Action<StateMachineException>? OnWarning { get; set; }

    /// <summary>How long this copy waits for the answer of an earlier process before it takes that process for gone.</summary>
    internal TimeSpan ResponseTime { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>A snapshot that is due is overdue after this time, or once the log has grown by <see cref="PostponedBytes"/>.</summary>
    internal TimeSpan PostponedTime { get; set; } = TimeSpan.FromMinutes(30);

    internal long PostponedBytes { get; set; } = 64 * 1024 * 1024;

    internal StateMachineOptions ValidCopy()
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(Version);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(SnapshotAfterBytes);
        ArgumentNullException.ThrowIfNull(Time);
        Check(Timeout, nameof(Timeout));
        Check(SnapshotAfter, nameof(SnapshotAfter));
        return (StateMachineOptions)MemberwiseClone();
    }

    private static void Check(TimeSpan time, string name)
    {
        if (time != System.Threading.Timeout.InfiniteTimeSpan && (time <= TimeSpan.Zero || time > TimeSpan.FromDays(20)))
            throw new ArgumentOutOfRangeException(name, time, "It must be positive and at most 20 days, or infinite.");
    }
}
