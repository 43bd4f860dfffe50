using System.Collections.Concurrent;
using System.Diagnostics;
using Lutra.Abstractions.Threading;
using Lutra.Recipes.StateMachines.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>How far one process's copy of a state machine is, and what is wrong with it. Any thread may read and wait.</summary>
internal sealed class CopyStatus(string prefix, StateMachineOptions options)
{
    private const int NotesMax = 100;

    // A handler must not stop the copy.
    private static readonly Boundary Handlers = new(failed: static _ => { });

    private readonly ConcurrentDictionary<string, bool> noted = [];
    private readonly HashSet<Waiter> waiters = [];
    private volatile Progress? closed;
    private volatile Progress current = new();
    private volatile string? failureReported;

    public string Prefix => prefix;

    public StateMachineOptions Options => options;

    public Progress Current => closed ?? current;

    public Seniority Seniority { get; } = new();

    public CopyState State => Current switch
    {
        { Failure: not null } => CopyState.Failed,
        { Cursor: null } => CopyState.Loading,
        _ => Seniority.State,
    };

    /// <summary>Why an attempt last failed, for the message of a timeout.</summary>
    public LutraException? LastOutage { get; set; }

    /// <summary>The latest problem that did not stop the copy, and when it occurred.</summary>
    public TimedWarning? Warning { get; private set; }

    /// <summary>The <see cref="Environment.TickCount64"/> at which the running <c>Apply</c> began; 0 between commands.</summary>
    public long ApplyBegan
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public TimeSpan ApplyTime => ApplyBegan is not 0 and var began ? TimeSpan.FromMilliseconds(Environment.TickCount64 - began) : default;

    public static LutraException Disposed() => new(LutraError.Stopped, "This copy of the state machine was disposed.");

    /// <summary>Only one thread at a time may publish.</summary>
    public void Publish(Progress next)
    {
        if (next.Failure is null && next.Cursor is not null)
            (failureReported, LastOutage) = (null, null);
        current = next;
        WakeWaiters();
    }

    /// <summary>Makes calls fail for good, even if the follower is stuck in <c>Apply</c> and publishes later.</summary>
    public void Close()
    {
        closed = current with { Cursor = null, Failure = Disposed() };
        WakeWaiters();
    }

    /// <summary>Makes calls fail until the copy is loaded again.</summary>
    public void Fail(Exception failure)
    {
        var problem = Describe("cannot go on", failure);
        if (failureReported != problem.Message && failure is not LutraException { Error: LutraError.Stopped })
            Report(options.OnProblem, problem);
        failureReported = problem.Message;
        Publish(current with { Cursor = null, Failure = failure is LutraException ? failure : problem });
    }

    /// <param name="what">Continues "The state machine".</param>
    public void Warn(string what, Exception cause)
    {
        var problem = Describe(what, cause);
        Warning = new(problem.Message, Stopwatch.GetTimestamp());
        Report(options.OnProblem, problem);
    }

    /// <summary>Reports something once, without an effect on the copy or its health.</summary>
    /// <param name="what">Continues "The state machine".</param>
    /// <param name="losesState">Whether to tell the handler of problems if there is none for warnings.</param>
    public void Note(string what, bool losesState = false)
    {
        if (!noted.ContainsKey(what) && noted.Count < NotesMax && noted.TryAdd(what, true))
            Report(options.OnWarning ?? (losesState ? options.OnProblem : null), new($"The state machine '{prefix}' {what}"));
    }

    public void NoteDropped(UnknownProperty? dropped)
    {
        if (dropped is var (type, name, _))
            Note($"has data in the property '{name}', which this code's {type} lacks. A snapshot of this copy drops it.", losesState: true);
    }

    /// <param name="holds">Runs on the publishing thread after every batch, so it must be quick and must not throw.</param>
    public async ValueTask<Progress> WaitAsync(Func<Progress, bool> holds, CancellationToken cancellationToken) =>
        (await TryWaitAsync(holds, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false))!;

    /// <returns>False if the time ran out first.</returns>
    public async ValueTask<bool> WaitAsync(Func<Progress, bool> holds, TimeSpan timeout, CancellationToken cancellationToken) =>
        await TryWaitAsync(holds, timeout, cancellationToken).ConfigureAwait(false) is not null;

    /// <summary>Ends the waits whose condition holds. The others cost no switch of threads.</summary>
    public void WakeWaiters()
    {
        lock (waiters)
            waiters.RemoveWhere(waiter => waiter.TryEnd(Current));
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

    private async ValueTask<Progress?> TryWaitAsync(Func<Progress, bool> holds, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Waiter waiter;
        lock (waiters)
        {
            if (Current is var now && holds(now))
                return now;
            waiter = new(holds);
            waiters.Add(waiter);
        }

        Task ended = waiter.Task.WaitAsync(timeout, cancellationToken);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (waiter.Task.IsCompleted)
            return await waiter.Task.ConfigureAwait(false);
        lock (waiters)
            waiters.Remove(waiter);
        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    private static void Report(Action<StateMachineException>? handler, StateMachineException problem) =>
        Handlers.Run(() => handler?.Invoke(problem));

    private sealed class Waiter(Func<Progress, bool> holds)
        : TaskCompletionSource<Progress>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public bool TryEnd(Progress now) => holds(now) && TrySetResult(now);
    }

    internal sealed record TimedWarning(string Message, long At);

    /// <param name="Cursor">How far the copy has applied the log; null while it loads, and after a failure.</param>
    /// <param name="Loads">How often it was loaded. Revisions of different loads may belong to different stores.</param>
    /// <param name="LogBytes">How much the log has grown since a snapshot was last requested.</param>
    internal sealed record Progress(
        LogCursor? Cursor = null, int Loads = 0, int Version = 0, long SnapshotPosition = 0, long LogBytes = 0,
        LastCommands LastCommands = default, Exception? Failure = null)
    {
        /// <summary>Whether a command was applied since a snapshot was last requested.</summary>
        public bool HasChanged => LastCommands.Any > SnapshotPosition;

        /// <summary>Whether a process that starts now may have to apply commands.</summary>
        public bool HasUnsavedCommands => LastCommands.Any > (Cursor?.Head.Position ?? 0);

        /// <summary>Whether the copy is loaded, and this process has submitted some of those.</summary>
        public bool HasOwnCommands => IsUnsaved(LastCommands.Own);

        /// <summary>Whether the copy is loaded, and a position comes after its snapshot.</summary>
        public bool IsUnsaved(long position) => position > Cursor?.Head.Position;

        /// <summary>Whether a snapshot was requested or stored since an earlier moment, at which the copy was loaded.</summary>
        public bool HasSnapshotSince(Progress earlier) =>
            Cursor is not null && (SnapshotPosition != earlier.SnapshotPosition || Cursor.HeadRevision != earlier.Cursor!.HeadRevision);
    }
}
