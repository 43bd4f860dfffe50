using System.Collections.Concurrent;
using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>
/// Wakes the readers of watches in small groups on the thread pool. One write may wake ten thousand readers; queued all at once they would
/// delay everything else in the process, and each would hold a copy of the events until all have run.
/// </summary>
internal sealed class WatchWakeups : IPoolWork
{
    // A compromise between the delay for other work and the cost of requeueing.
    private const int PerTurn = 32;

    private readonly ConcurrentQueue<WatchSignal> ready = new();
    private int scheduled;

    private WatchWakeups()
    {
    }

    /// <summary>One for the process, like the thread pool.</summary>
    public static WatchWakeups Shared { get; } = new();

    public void Add(WatchSignal wait)
    {
        ready.Enqueue(wait);
        if (Interlocked.Exchange(ref scheduled, 1) == 0)
            Boundary.Queue(this);
    }

    public void Run()
    {
        try
        {
            for (var woken = 0; woken < PerTurn && ready.TryDequeue(out var wait); woken++)
                wait.Wake();
        }
        finally
        {
            // All watches of the process depend on this.
            ScheduleRest();
        }
    }

    private void ScheduleRest()
    {
        if (ready.IsEmpty)
        {
            Volatile.Write(ref scheduled, 0);

            // A reader may have been added after the check, by a thread that saw the work item as scheduled.
            Interlocked.MemoryBarrier();
            if (ready.IsEmpty || Interlocked.Exchange(ref scheduled, 1) != 0)
                return;
        }

        Boundary.Queue(this);
    }
}
