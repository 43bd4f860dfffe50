namespace Lutra.Cli.Commands.Programs.Rollouts;

/// <summary>When to stop waiting for a rollout. Only the default limit begins again with progress.</summary>
internal sealed class RolloutDeadline(TimeSpan? limit, TimeProvider time)
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(10);

    private long began = time.GetTimestamp();
    private int mostReady;

    /// <param name="ready">The number of ready replicas. Only a new maximum is progress, so a crash loop does not prolong the wait.</param>
    public bool HasPassed(int ready)
    {
        if (limit is null && ready > mostReady)
            (began, mostReady) = (time.GetTimestamp(), ready);
        return time.GetElapsedTime(began) >= (limit ?? DefaultLimit);
    }
}
