using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads;

/// <summary>
/// Limits the requests that all clients of a run make in a second. A client sends its next request soon after a response, so without a
/// limit most of the simulator's time would go to clusters in which nothing fails. Clients that wait are released together, so their
/// requests still race with each other.
/// </summary>
internal sealed class RequestBudget(SimulatedScheduler scheduler)
{
    private const int RushedMax = 8;
    private static readonly TimeSpan refillInterval = TimeSpan.FromMilliseconds(200);

    private readonly Queue<Action> waiting = new();

    // Null while there is no limit.
    private double? perSecond;

    // Negative after a rush, which later refills pay for.
    private double left;

    public void Limit(double requestsPerSecond)
    {
        perSecond = requestsPerSecond;
        Refill();
    }

    public void Lift()
    {
        perSecond = null;
        Release(waiting.Count);
    }

    /// <summary>Lets a client go on after a pause, or later if the budget is spent.</summary>
    public void After(TimeSpan pause, Action next) => scheduler.After(pause, () =>
    {
        if (perSecond is not null && left < 1)
        {
            waiting.Enqueue(next);
            return;
        }

        left--;
        next();
    });

    /// <summary>Releases some clients in advance, because something is about to happen that their requests should meet.</summary>
    public void Rush()
    {
        if (left > -perSecond)
            Release(RushedMax);
    }

    private void Refill()
    {
        if (perSecond * refillInterval.TotalSeconds is not { } granted)
            return;
        left = Math.Min(left, 1) + granted;
        Release((int)left);
        scheduler.After(refillInterval, Refill);
    }

    private void Release(int count)
    {
        for (; count > 0 && waiting.TryDequeue(out var next); count--)
        {
            left--;
            scheduler.AfterStepTime(next);
        }
    }
}
