using Lutra.Abstractions.Threading;
using Lutra.Storage.Checks;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Platform;

/// <summary>Runs one stage: on one thread at a time, and once more if it was woken while it ran.</summary>
internal sealed class StageRunner(ThreadScheduler scheduler, IStage stage, StageThread? thread) : IPoolWork
{
    private const int Idle = 0;
    private const int Waiting = 1;
    private const int Running = 2;
    private const int RunningAndCalled = 3;

    // The limit lets stages that share a thread alternate.
    private const int StepsPerTurn = 16;

    // What a stage on the pool wakes is queued on its own thread, and may wait until the turn ends. A background step may wait for the disk.
    private const int SharedTurnMillis = 10;

    private int state;
    private int isDeferred;
    private Deferred? deferred;
    private volatile bool ended;

    public void Ready()
    {
        while (true)
        {
            var seen = Volatile.Read(ref state);
            if (seen is Waiting or RunningAndCalled)
                return;
            var next = seen == Idle ? Waiting : RunningAndCalled;
            if (Interlocked.CompareExchange(ref state, next, seen) != seen)
                continue;
            if (seen == Idle)
                Enqueue();
            return;
        }
    }

    /// <summary>Runs the stage on the caller's thread if it is idle.</summary>
    public void Offer()
    {
        if (Interlocked.CompareExchange(ref state, Running, Idle) == Idle)
            TakeTurn();
        else
            Ready();
    }

    /// <summary>Offers the stage a pool thread. It stays idle until then, so any other thread can still run it at once.</summary>
    public void Defer()
    {
        if (Interlocked.Exchange(ref isDeferred, 1) == 0)
            DeferredWork.Queue(deferred ??= new Deferred(this));
    }

    public void Run()
    {
        Interlocked.Exchange(ref state, Running);
        TakeTurn();
    }

    private void TakeTurn()
    {
        var more = false;
        long? endMillis = stage.Kind is StageKind.Prompt or StageKind.Background ? Environment.TickCount64 + SharedTurnMillis : null;
        try
        {
            using var turn = StageOnly.Enter(stage.Name);
            for (var steps = 0; steps < StepsPerTurn && !scheduler.IsStopped; steps++)
            {
                // Stepping again is cheaper than waking the stage's thread. Other kinds queue again, since they share theirs.
                more = stage.Step()
                    || (stage.Kind == StageKind.Dedicated && Interlocked.CompareExchange(ref state, Running, RunningAndCalled) == RunningAndCalled);
                if (!more || (endMillis is { } end && Environment.TickCount64 >= end))
                    break;
            }
        }
        catch (Exception exception)
        {
            // Keeps the running state for good: a stage that failed must not run again.
            ended = true;
            scheduler.Failed(stage, exception);
            return;
        }

        if (scheduler.IsStopped)
        {
            ended = true;
            return;
        }

        if (!more && Interlocked.CompareExchange(ref state, Idle, Running) == Running)
            return;
        Volatile.Write(ref state, Waiting);
        Enqueue();
    }

    /// <summary>Returns once the stage no longer runs. Only after the scheduler was stopped.</summary>
    public void WaitUntilIdle() => SpinWait.SpinUntil(() => ended || Volatile.Read(ref state) is Idle or Waiting);

    private void Enqueue()
    {
        if (thread is null)
            Boundary.Queue(this);
        else
            thread.Enqueue(this);
    }

    private sealed class Deferred(StageRunner runner) : IPoolWork
    {
        public void Run()
        {
            Interlocked.Exchange(ref runner.isDeferred, 0);
            runner.Offer();
        }
    }
}
