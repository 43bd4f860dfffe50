using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>A thread that runs stages one after the other.</summary>
internal sealed class StageThread : IDisposable
{
    private readonly Lock gate = new();
    private readonly Queue<StageRunner> queue = new();
    private readonly Wakeup wake = new();
    private readonly Thread thread;
    private bool isSleeping;
    private volatile bool stopped;

    /// <exception cref="IOException">The thread cannot be started.</exception>
    public StageThread(string name) => thread = Boundary.Unowned.StartThread(name, Run);

    public void Enqueue(StageRunner turn)
    {
        lock (gate)
        {
            queue.Enqueue(turn);
            if (!isSleeping)
                return;
            isSleeping = false;
        }

        wake.Signal();
    }

    /// <summary>Waits for the running stage, then ends the thread.</summary>
    public void Dispose()
    {
        stopped = true;
        wake.Signal();
        if (Thread.CurrentThread != thread)
            thread.Join();
    }

    private void Run()
    {
        while (!stopped)
        {
            StageRunner? turn;
            lock (gate)
                isSleeping = !queue.TryDequeue(out turn);
            if (turn is null)
                wake.Wait();
            else
                turn.Run();
        }
    }
}
