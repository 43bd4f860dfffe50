using Lutra.Abstractions.Threading;

namespace Lutra.Node.Admission;

/// <summary>
/// Runs a few password checks at once, and bounds the number that wait. Each check waits in two queues, which are served alternately: in
/// one, user names take turns, and in the other, hosts. So neither many hosts with one name nor one host with many names delay other
/// logins. Whether a user exists makes no difference. Thread-safe.
/// </summary>
internal sealed class PasswordQueue(int runningMax)
{
    private const int PendingMax = 1024;

    // A name with fewer waiting checks may use the whole queue.
    private const int FewChecks = 16;

    private readonly Lock gate = new();
    private readonly FairQueue<string, Waiter> byName = new();
    private readonly FairQueue<string, Waiter> byHost = new();
    private bool wasByName;
    private int pending;
    private int running;

    /// <exception cref="LutraException">Overloaded: too many checks are waiting.</exception>
    public async ValueTask<T> RunAsync<T>(string name, ClientAccount client, Func<T> check, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var waiter = Enqueue(name, client);
        using (cancellationToken.UnsafeRegister((_, token) => Cancel(waiter, token), null))
            await waiter.Task.ConfigureAwait(false);
        try
        {
            client.Load.Add(LoadCount.Slices);

            // Each check starts the next. In the pool they would hold one thread, and the requests in its local queue, until none is left.
            return await Boundary.RunOnThreadAsync(check, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            lock (gate)
            {
                running--;
                Count(client, -1);
                StartNext();
            }
        }
    }

    private Waiter Enqueue(string name, ClientAccount client)
    {
        lock (gate)
        {
            // Neither one connection nor one name can fill the queue for others.
            if (pending < (client.Turns > 0 ? PendingMax / 4 : byName.CountOf(name) >= FewChecks ? PendingMax / 2 : PendingMax))
            {
                var waiter = new Waiter(name, client);
                waiter.Places = (byName.Add(name, waiter), byHost.Add(client.Host, waiter));
                Count(client, 1);
                StartNext();
                return waiter;
            }
        }

        client.CountRefused();
        throw new LutraException(
            LutraError.Overloaded,
            $"Too many logins: at least {PendingMax / 4} password checks are pending on this node. Nothing was changed; try again later.");
    }

    private void Cancel(Waiter waiter, CancellationToken token)
    {
        lock (gate)
        {
            if (!Remove(waiter))
                return;
            Count(waiter.Client, -1);
        }

        waiter.SetCanceled(token);
    }

    private void StartNext()
    {
        if (running == runningMax || byName.IsEmpty)
            return;
        wasByName = !wasByName;
        var next = (wasByName ? byName : byHost).Heads.First().Value;
        Remove(next);
        running++;
        next.SetResult();
    }

    private bool Remove(Waiter waiter) =>
        byName.Remove(waiter.Name, waiter.Places.ByName) && byHost.Remove(waiter.Client.Host, waiter.Places.ByHost);

    private void Count(ClientAccount client, int more)
    {
        pending += more;
        client.CountTurns(more);
    }

    private sealed class Waiter(string name, ClientAccount client)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Name => name;

        public ClientAccount Client => client;

        public (LinkedListNode<Waiter> ByName, LinkedListNode<Waiter> ByHost) Places { get; set; }
    }
}
