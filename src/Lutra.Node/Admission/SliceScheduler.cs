using Lutra.Abstractions.Threading;

namespace Lutra.Node.Admission;

/// <summary>
/// Runs long work in slices of about a millisecond. Only a few slices run at once, connections take turns, and each slice starts at the
/// end of the thread pool's queue, so a short request never waits for more than the running slices. First slices have a queue
/// of their own, so that short work does not wait for a round of all long work. Thread-safe.
/// </summary>
internal sealed class SliceScheduler(int runningMax)
{
    /// <summary>The keys that a read visits first. It needs no turn for them unless all processors are taken.</summary>
    public const int FirstSliceKeys = 256;

    /// <summary>The keys that a read visits in each further turn.</summary>
    public const int SliceKeys = 4096;

    /// <summary>A connection with more slices than this waiting or running gets no further first slice without a turn.</summary>
    public const int BusyTurns = 32;

    private readonly Lock gate = new();
    private readonly FairQueue<ClientAccount, Waiter> starting = new();
    private readonly FairQueue<ClientAccount, Waiter> continuing = new();
    private bool wasStart;
    private int running;

    /// <summary>Whether a new slice would have to wait.</summary>
    public bool IsFull => Volatile.Read(ref running) == runningMax;

    /// <summary>Waits until the client may run one slice. Dispose the result when the slice ends, and do not await anything before that.</summary>
    public ValueTask<Turn> TurnAsync(ClientAccount client, CancellationToken cancellationToken) => WaitAsync(continuing, client, cancellationToken);

    /// <summary>The same for a short first slice.</summary>
    public ValueTask<Turn> FirstTurnAsync(ClientAccount client, CancellationToken cancellationToken) => WaitAsync(starting, client, cancellationToken);

    /// <summary>Runs one slice in its turn, on a thread of its own, so that it can wait for the disk without blocking the pool.</summary>
    public async ValueTask<T> RunOnThreadAsync<T>(ClientAccount client, Func<T> slice, CancellationToken cancellationToken)
    {
        using var turn = await TurnAsync(client, cancellationToken).ConfigureAwait(false);
        return await Boundary.RunOnThreadAsync(slice, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<Turn> WaitAsync(
        FairQueue<ClientAccount, Waiter> waiting, ClientAccount client, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var waiter = new Waiter(client);
        LinkedListNode<Waiter> place;
        lock (gate)
        {
            client.CountTurns(1);
            place = waiting.Add(client, waiter);
            StartNext();
        }

        using (cancellationToken.UnsafeRegister((_, token) => Cancel(waiting, place, token), null))
            await waiter.Task.ConfigureAwait(false);
        client.Load.Add(LoadCount.Slices);
        client.Accounts.Allocating?.Invoke();
        return new Turn(this, client);
    }

    private void Cancel(FairQueue<ClientAccount, Waiter> waiting, LinkedListNode<Waiter> place, CancellationToken token)
    {
        lock (gate)
        {
            if (!waiting.Remove(place.Value.Client, place))
                return;
            place.Value.Client.CountTurns(-1);
        }

        place.Value.SetCanceled(token);
    }

    private void EndTurn(ClientAccount client)
    {
        lock (gate)
        {
            running--;
            client.CountTurns(-1);
            StartNext();
        }
    }

    private void StartNext()
    {
        if (running == runningMax || (starting.IsEmpty && continuing.IsEmpty))
            return;
        wasStart = continuing.IsEmpty || (!starting.IsEmpty && !wasStart);
        var waiting = wasStart ? starting : continuing;
        var next = waiting.Heads.First();
        waiting.Remove(next.Value.Client, next);
        running++;
        Boundary.Queue(next.Value);
    }

    /// <summary>The right to run one slice.</summary>
    public readonly struct Turn(SliceScheduler scheduler, ClientAccount client) : IDisposable
    {
        public void Dispose() => scheduler.EndTurn(client);
    }

    private sealed class Waiter(ClientAccount client) : TaskCompletionSource, IPoolWork
    {
        public ClientAccount Client => client;

        public void Run() => SetResult();
    }
}
