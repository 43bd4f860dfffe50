using System.Collections.Concurrent;
using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>
/// Completes finished requests on the thread pool, about sixteen per work item: one item for each costs more than the work itself. The
/// stage that finished them must not run callers' code.
/// </summary>
internal sealed class Completions(Boundary boundary) : IPoolWork
{
    private const int PerItem = 16;

    private readonly ConcurrentQueue<ICompletion> finished = new();
    private int added;
    private int scheduled;

    public Boundary Boundary => boundary;

    public void Add(ICompletion completion)
    {
        finished.Enqueue(completion);

        // With a single work item, a burst would wait for the pool's whole queue once for every sixteen requests.
        if (Interlocked.Increment(ref added) % PerItem == 0)
            Boundary.Queue(this);
        Schedule();
    }

    public void Run()
    {
        // From here on a second work item may run in parallel.
        Interlocked.Exchange(ref scheduled, 0);
        for (var taken = 0; taken < PerItem && finished.TryDequeue(out var completion); taken++)
        {
            // First, because the caller that resumes may block, even on a request that is behind it in this queue.
            if (!finished.IsEmpty)
                Schedule();
            completion.Run();
        }
    }

    private void Schedule()
    {
        if (Interlocked.Exchange(ref scheduled, 1) == 0)
            Boundary.Queue(this);
    }
}

/// <summary>A finished request whose caller waits.</summary>
internal interface ICompletion
{
    void Run();
}
