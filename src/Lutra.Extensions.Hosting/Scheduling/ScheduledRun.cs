namespace Lutra;

/// <summary>An attempt at one run of an <see cref="IScheduledJob"/>.</summary>
public sealed class ScheduledRun
{
    /// <summary>
    /// Creates a run with which a unit test can call a job. By default <see cref="IsHeld"/> is always true, and the fencing token is 1.
    /// </summary>
    /// <param name="dueAt">When the run was due.</param>
    /// <param name="attempt">The number of the attempt, from 1.</param>
    /// <param name="lastSuccessDueAt">When the last run that succeeded was due.</param>
    public ScheduledRun(DateTimeOffset dueAt, int attempt = 1, DateTimeOffset? lastSuccessDueAt = null) =>
        (DueAt, Attempt, LastSuccessDueAt) = (dueAt.ToUniversalTime(), attempt, lastSuccessDueAt?.ToUniversalTime());

    /// <summary>When the run was due, in UTC. All attempts at a run have the same time, so it can serve as the run's id.</summary>
    public DateTimeOffset DueAt { get; }

    /// <summary>The number of this attempt, from 1.</summary>
    public int Attempt { get; }

    /// <summary>
    /// The <see cref="DueAt"/> of the last run that succeeded; null if none has. A job that covers the time since then also covers runs
    /// that were missed or have failed.
    /// </summary>
    public DateTimeOffset? LastSuccessDueAt { get; }

    /// <summary>A transaction condition that is true until another process can take over the job.</summary>
    public Compare IsHeld { get; init; } =
        new(KeyRange.Single("jobs/"u8.ToArray()), CompareTarget.CreateRevision, CompareResult.Less, long.MaxValue);

    /// <summary>A number that increases whenever another process takes over the job: see <see cref="HeldLock.FencingToken"/>.</summary>
    public long FencingToken { get; init; } = 1;
}
