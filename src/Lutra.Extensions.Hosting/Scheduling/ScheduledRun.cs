namespace Lutra;

/// <summary>An attempt at one run of an <see cref="IScheduledJob"/>.</summary>
public sealed class ScheduledRun
{
    private readonly Leadership leadership;

    internal ScheduledRun(Leadership leadership, DateTimeOffset dueAt, int attempt, DateTimeOffset? lastSuccessDueAt) =>
        (this.leadership, DueAt, Attempt, LastSuccessDueAt) = (leadership, dueAt, attempt, lastSuccessDueAt);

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
    public Compare IsHeld => leadership.IsHeld;

    /// <summary>A number that increases whenever another process takes over the job: see <see cref="HeldLock.FencingToken"/>.</summary>
    public long FencingToken => leadership.FencingToken;
}
