using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>
/// Queues work behind the requests in the thread pool's queue, so that it serves them together. If there are none, the thread that has just
/// started a request may do that work itself, which saves waking another one.
/// </summary>
internal static class DeferredWork
{
    [ThreadStatic]
    private static bool isHolding;

    [ThreadStatic]
    private static IPoolWork? held;

    public static void Queue(IPoolWork work)
    {
        if (isHolding && held is null)
            held = work;
        else
            Boundary.Queue(work);
    }

    /// <summary>Holds back what this thread queues until the result is disposed. The code in between must never block.</summary>
    /// <param name="isAlone">Whether the caller starts a single request. Otherwise nothing is held back.</param>
    public static Scope RunHere(bool isAlone)
    {
        isHolding = isAlone;
        return default;
    }

    internal readonly ref struct Scope : IDisposable
    {
        public void Dispose()
        {
            var work = held;
            (isHolding, held) = (false, null);
            if (work is null)
                return;
            if (ThreadPool.PendingWorkItemCount == 0)
                work.Execute();
            else
                Queue(work);
        }
    }
}
