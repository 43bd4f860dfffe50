namespace Lutra;

/// <summary>Work that runs on a schedule, once for all processes of a cluster.</summary>
public interface IScheduledJob
{
    /// <summary>
    /// Does one run. It has succeeded if this method returns, and has failed if it throws. A run that fails or is interrupted is repeated,
    /// here or in another process, so it must be safe to repeat.
    /// </summary>
    /// <param name="run">Identifies the run, and has the guards against a process that was suspended.</param>
    /// <param name="cancellationToken">
    /// Cancelled before another process can take over, and when the host stops. Throw <see cref="OperationCanceledException"/> then.
    /// </param>
    Task RunAsync(ScheduledRun run, CancellationToken cancellationToken);
}
