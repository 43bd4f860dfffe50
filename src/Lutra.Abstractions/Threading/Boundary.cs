namespace Lutra.Abstractions.Threading;

/// <summary>
/// Starts every thread, timer and work item of the libraries, and passes what escapes from them to their owner. Otherwise .NET would end
/// the application's process. Tasks need no boundary, because they keep their exceptions. Thread-safe.
/// </summary>
/// <param name="failed">Called on the thread that threw. Its own exceptions are ignored.</param>
internal sealed class Boundary(Action<Exception> failed)
{
    /// <summary>For work whose failure leaves nothing to stop, such as a timer that logs. It reports to standard error.</summary>
    public static Boundary Unowned { get; } = new(static failure => Console.Error.WriteLine($"Background work of Lutra failed: {failure}"));

    /// <summary>Queues work behind all that waits in the thread pool, without allocating.</summary>
    public static void Queue(IPoolWork work)
    {
        try
        {
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
        catch (OutOfMemoryException)
        {
            // The pool could not start another thread. It has queued the work before that, for the threads that it has.
        }
    }

    /// <summary>Runs a request's work on a thread of its own, so that it can block.</summary>
    /// <exception cref="LutraException">Overloaded: no thread can be started.</exception>
    public static Task<T> RunOnThreadAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        const TaskCreationOptions Options = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
        try
        {
            return Task.Factory.StartNew(work, cancellationToken, Options, TaskScheduler.Default);
        }
        catch (TaskSchedulerException)
        {
            throw new LutraException(LutraError.Overloaded, $"{NoThread("for this request")} Nothing was changed; try again later.");
        }
    }

    /// <summary>Runs work on the caller's thread, and never throws.</summary>
    public void Run(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure)
        {
            Report(failure);
        }
    }

    /// <summary>Passes an exception to the owner, and never throws.</summary>
    public void Report(Exception failure)
    {
        try
        {
            failed(failure);
        }
        catch (Exception)
        {
            // There is nobody left to tell.
        }
    }

    /// <summary>Reports the failure of a task that nobody else awaits. The result never fails.</summary>
    public async Task ObserveAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Report(failure);
        }
    }

    /// <summary>Runs work on the thread pool, without the caller's execution context.</summary>
    public void Queue(Action work) => Queue(new QueuedAction(this, work));

    public ITimer StartTimer(TimeProvider time, Action elapsed, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(_ => Run(elapsed), null, dueTime, period);

    /// <inheritdoc cref="TryStartThread"/>
    /// <exception cref="IOException">No thread can be started.</exception>
    public Thread StartThread(string name, Action work) => TryStartThread(name, work) ?? throw new IOException(NoThread($"'{name}'"));

    /// <summary>Starts a background thread, without the caller's execution context.</summary>
    /// <returns>Null if the system refuses it.</returns>
    public Thread? TryStartThread(string name, Action work)
    {
        try
        {
            var thread = new Thread(() => Run(work)) { IsBackground = true, Name = name };
            thread.UnsafeStart();
            return thread;
        }
        catch (Exception refusal) when (refusal is OutOfMemoryException or ThreadStartException)
        {
            return null;
        }
    }

    // .NET reports all three causes as a lack of memory.
    private static string NoThread(string which) =>
        $"Cannot start the thread {which}: the process has run out of threads, file descriptors or memory.";

    private sealed class QueuedAction(Boundary boundary, Action work) : IPoolWork
    {
        public Boundary Boundary => boundary;

        public void Run() => work();
    }
}
