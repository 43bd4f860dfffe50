namespace Lutra.Extensions.Node;

/// <summary>
/// The five seconds by which a stop may exceed the host's <c>ShutdownTimeout</c>. One open stream makes the web server use up that timeout
/// before the node's turn comes. The first two seconds may go to the final snapshots of state machines.
/// </summary>
internal sealed class ShutdownOvertime
{
    /// <summary>How long the node's own clients get to leave.</summary>
    public const long DrainMillis = 500;

    /// <summary>When <c>KeepMajority</c> gives up.</summary>
    public static readonly TimeSpan MajorityEnd = TimeSpan.FromSeconds(2.5);

    /// <summary>When the log is flushed even if the node has not stopped.</summary>
    public static readonly TimeSpan FlushStart = TimeSpan.FromSeconds(3.6);

    /// <summary>When the host goes on even if the node has not stopped. That is as safe as a crash.</summary>
    public static readonly TimeSpan End = TimeSpan.FromSeconds(4.7);

    private static readonly TimeSpan NodeStartMax = TimeSpan.FromSeconds(2.2);

    private readonly TaskCompletionSource<long> began = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan overrun;

    private TimeSpan Elapsed => TimeProvider.System.GetElapsedTime(began.Task.Result);

    public void Begin() => began.TrySetResult(TimeProvider.System.GetTimestamp());

    /// <summary>A service that ignores the timeout must not cost the node its orderly stop, so its excess does not count.</summary>
    public void BeginTurnOfNode()
    {
        if (began.Task.IsCompleted && Elapsed > NodeStartMax)
            overrun = Elapsed - NodeStartMax;
    }

    /// <summary>Waits for a task, but not beyond a point of the overtime. Does not throw.</summary>
    public async Task WaitAsync(Task task, TimeSpan until)
    {
        if (await Task.WhenAny(task, began.Task).ConfigureAwait(false) == task)
            return;
        var left = until + overrun - Elapsed;
        if (left > TimeSpan.Zero)
            await task.WaitAsync(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
