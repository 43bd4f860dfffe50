namespace Lutra.Node.Backup.Writing;

/// <summary>Runs one kind of work, and logs when it begins and ceases to fail.</summary>
/// <param name="pauseMillisMax">After a failure it pauses for as long as it has been failing, up to this.</param>
internal sealed class Attempts(BackupContext context, string what, long pauseMillisMax)
{
    private volatile string? failure;
    private bool hasWarned;
    private long failingSinceMillis;
    private long nextMillis;

    /// <summary>Thread-safe.</summary>
    public string? Failure => failure;

    public void Run(Action work) => Run(work, static () => true);

    /// <param name="hasWorked">False if the work returned without doing what had failed, which is no recovery.</param>
    public void Run(Action work, Func<bool> hasWorked)
    {
        if (context.Clock.NowMillis < nextMillis)
            return;
        try
        {
            work();
            failure = null;
            if (!hasWarned || !hasWorked())
                return;
            hasWarned = false;
            context.Log(new NodeEvent(NodeEventLevel.Information, $"{what} works again."));
        }
        catch (LutraException)
        {
            // The cluster has no majority, which is reported elsewhere.
        }
        catch (Exception fault) when (!context.Stopping.IsCancellationRequested)
        {
            Failed(fault.Message);
        }
    }

    /// <summary>The work is no longer this node's.</summary>
    public void Abandon() => (failure, nextMillis) = (null, 0);

    private void Failed(string reason)
    {
        var nowMillis = context.Clock.NowMillis;
        if (failure is null)
        {
            (hasWarned, failingSinceMillis) = (true, nowMillis);
            context.Log(new NodeEvent(NodeEventLevel.Warning, $"{what} failed and will be retried: {reason}"));
        }

        (failure, nextMillis) = (reason, nowMillis + Math.Min(nowMillis - failingSinceMillis, pauseMillisMax));
    }
}
