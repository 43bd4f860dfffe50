using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>
/// Calls a function at an interval on its own thread. A pool timer wakes three threads per call, which would be most of an idle node's
/// work. Late calls are not made up for.
/// </summary>
internal sealed class Ticker : IDisposable
{
    private readonly ManualResetEvent stopped = new(false);
    private readonly Thread thread;

    /// <exception cref="IOException">The thread cannot be started.</exception>
    public Ticker(string name, Func<int> intervalMillis, Action tick, Boundary boundary) => thread = boundary.StartThread(name, () =>
    {
        while (!stopped.WaitOne(intervalMillis()))
            tick();
    });

    /// <summary>After this returns no further call starts.</summary>
    public void Dispose()
    {
        stopped.Set();
        if (Thread.CurrentThread != thread)
        {
            thread.Join();
            stopped.Dispose();
        }
    }
}
