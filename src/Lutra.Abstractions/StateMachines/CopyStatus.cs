using System.Diagnostics;

namespace Lutra.StateMachines;

/// <summary>How far one process's copy of a state machine is, and what is wrong with it. Any thread may read and wait.</summary>
internal sealed class CopyStatus(string prefix, Action<StateMachineException>? onProblem)
{
    private volatile Progress current = new();
    private volatile TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? failureReported;

    public string Prefix => prefix;

    public Progress Current => current;

    /// <summary>Why an attempt last failed, for the message of a timeout.</summary>
    public LutraException? LastOutage { get; set; }

    /// <summary>The latest problem that did not stop the copy, and when it occurred.</summary>
    public TimedWarning? Warning { get; private set; }

    public bool HasHandler => onProblem is not null;

    public static LutraException Disposed() => new(LutraError.Stopped, "This copy of the state machine was disposed.");

    /// <summary>Only one thread at a time may publish.</summary>
    public void Publish(Progress next)
    {
        if (next.Failure is null && next.Cursor is not null)
            (failureReported, LastOutage) = (null, null);
        var passed = changed;
        (current, changed) = (next, new(TaskCreationOptions.RunContinuationsAsynchronously));
        passed.SetResult();
    }

    /// <summary>Makes calls fail until the copy is loaded again.</summary>
    public void Fail(Exception failure)
    {
        var problem = Describe("cannot go on", failure);
        if (failureReported != problem.Message && failure is not LutraException { Error: LutraError.Stopped })
            Report(problem);
        failureReported = problem.Message;
        Publish(current with { Cursor = null, Failure = failure is LutraException ? failure : problem });
    }

    /// <param name="what">Continues "The state machine".</param>
    public void Warn(string what, Exception cause)
    {
        var problem = Describe(what, cause);
        Warning = new(problem.Message, Stopwatch.GetTimestamp());
        Report(problem);
    }

    public async ValueTask<Progress> WaitAsync(Func<Progress, bool> holds, CancellationToken cancellationToken)
    {
        while (true)
        {
            var next = changed.Task;
            if (current is var now && holds(now))
                return now;
            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until the copy is loaded, or throws why it cannot be.</summary>
    public async ValueTask<Progress> LoadedAsync(CancellationToken cancellationToken)
    {
        var now = await WaitAsync(now => now.Cursor is not null || now.Failure is not null, cancellationToken).ConfigureAwait(false);
        return now.Failure switch
        {
            null => now,
            LutraException refused => throw new LutraException(refused.Error, refused.Message, refused),
            var failure => throw new StateMachineException(failure.Message, failure.InnerException),
        };
    }

    private StateMachineException Describe(string what, Exception cause) =>
        new($"The state machine '{prefix}' {what}. {cause.Message}", cause is StateMachineException ? cause.InnerException : cause);

    private void Report(StateMachineException problem)
    {
        try
        {
            onProblem?.Invoke(problem);
        }
        catch (Exception)
        {
            // A handler must not stop the copy.
        }
    }

    internal sealed record TimedWarning(string Message, long At);

    /// <param name="Cursor">How far the copy has applied the log; null while it loads, and after a failure.</param>
    /// <param name="Loads">How often it was loaded. Revisions of different loads may belong to different stores.</param>
    /// <param name="HasChanged">Whether a command was applied since <paramref name="SnapshotPosition"/>.</param>
    internal sealed record Progress(
        LogCursor? Cursor = null, int Loads = 0, int Version = 0, long SnapshotPosition = 0, bool IsSnapshotDue = false,
        bool HasChanged = false, Exception? Failure = null);
}
