using System.Runtime.CompilerServices;
using System.Text;
using Lutra.Abstractions.Threading;
using Lutra.Recipes.Transactions;

namespace Lutra.Recipes.Updates;

/// <summary>
/// Runs one client's updates of several keys. A call whose keys are idle opens a queue and runs at once. A call that wants a key of a
/// running queue joins its next round, which reads all its keys, runs the functions in order and commits once. Thread-safe.
/// </summary>
/// <remarks>Queues only prevent wasted attempts. Two that want the same key compete for it as two processes do.</remarks>
internal sealed class SharedUpdates(ILutraClient client)
{
    private const int RoundCallsMax = 1024;

    private static readonly ConditionalWeakTable<ILutraClient, SharedUpdates> All = [];

    private readonly Dictionary<string, CallQueue> owners = [];
    private readonly UpdatePacing pacing = new(TimeProvider.System);

    public static SharedUpdates Of(ILutraClient client) => All.GetValue(client, static client => new SharedUpdates(client));

    public void Add(UpdateCall call)
    {
        var opened = new CallQueue();
        lock (owners)
        {
            foreach (var key in call.Keys)
            {
                if (owners.TryGetValue(key, out var running))
                {
                    running.Calls.AddLast(call);
                    return;
                }
            }

            opened.Calls.AddLast(call);
            Claim(opened, call.Keys);
        }

        _ = RunAsync(opened);
    }

    // Only the first round belongs to the trace of the caller that opened the queue.
    private async Task RunAsync(CallQueue queue)
    {
        if (await RunRoundAsync(queue).ConfigureAwait(false))
            Boundary.Unowned.Queue(() => _ = RunAsync(queue));
    }

    /// <returns>Whether calls are left.</returns>
    private async Task<bool> RunRoundAsync(CallQueue queue)
    {
        var (calls, keys) = TakeRound(queue);
        var wait = TimeSpan.Zero;
        try
        {
            (var succeeded, wait) = calls.Count == 0 ? (true, wait) : await AttemptAsync(queue, calls, keys).ConfigureAwait(false);
            if (succeeded)
            {
                calls.ForEach(call => call.Confirm());
                (queue.Losses, queue.CallsMax) = (0, Math.Min(2 * queue.CallsMax, RoundCallsMax));
            }
            else
            {
                // The more keys a round has, the more likely it loses, so one that starves gets smaller.
                PutBack(queue, calls, halve: ++queue.Losses > UpdatePacing.StarvingLosses && keys.Length > calls[0].Keys.Length);
            }
        }
        catch (LutraException refused) when (!refused.IsOutage && calls.Count > 1)
        {
            // The cause, such as a denied key or the size of the request, may concern only some of the calls.
            PutBack(queue, calls, halve: true);
        }
        catch (Exception failure)
        {
            calls.ForEach(call => call.Fail(failure));

            // Otherwise the waiting calls would time out one round after another.
            if (failure is LutraException { Error: LutraError.Unavailable })
                TakeAll(queue).ForEach(call => call.Fail(failure));
        }

        await Task.Delay(wait).ConfigureAwait(false);
        lock (owners)
        {
            if (queue.Calls.Count == 0)
                Claim(queue, []);
            return queue.Calls.Count > 0;
        }
    }

    private async ValueTask<(bool Succeeded, TimeSpan Wait)> AttemptAsync(CallQueue queue, List<UpdateCall> calls, string[] keys)
    {
        var read = await client.TransactAsync(new TransactionOperation([], [.. keys.Select(Do.Get)], [])).ConfigureAwait(false);
        var found = keys.Select((key, at) => (Name: key, Bytes: Encoding.UTF8.GetBytes(key), Value: read.ReadKey(at))).ToArray();
        var values = found.ToDictionary(key => key.Name, key => UpdatedValue.Of(key.Value));

        // The store will probably refuse an oversized value, so later functions should not spend their time on it.
        if (calls.FindIndex(call => call.Run(values) > LutraLimits.RequestSizeBytesMax) + 1 is > 0 and var ran)
        {
            PutBack(queue, calls[ran..], halve: false);
            calls.RemoveRange(ran, calls.Count - ran);
        }

        var attempt = new TransactionOperation(
            [.. found.Select(key => AtomicWrite.IsAt(key.Bytes, key.Value?.ModRevision.Value ?? 0))],
            [.. found.Select(key => values[key.Name].WriteOf(key.Bytes, key.Value)).OfType<Operation>()],
            []);
        if (attempt.Then.IsEmpty)
            return (true, TimeSpan.Zero);
        var busiest = found.MaxBy(key => key.Value?.Version ?? 0).Value;
        return await pacing.CommitAsync(client, attempt, busiest, queue.Losses, CancellationToken.None).ConfigureAwait(false);
    }

    private (List<UpdateCall> Calls, string[] Keys) TakeRound(CallQueue queue)
    {
        List<UpdateCall> calls = [];
        HashSet<string> keys = [];
        lock (owners)
        {
            while (calls.Count < queue.CallsMax && queue.Calls.First?.Value is { } next
                && (calls.Count == 0 || keys.Count + next.Keys.Count(key => !keys.Contains(key)) <= LutraLimits.TransactionOperationsMax))
            {
                queue.Calls.RemoveFirst();
                if (next.IsCancelled)
                    continue;
                calls.Add(next);
                keys.UnionWith(next.Keys);
            }

            Claim(queue, [.. keys]);
            return (calls, queue.Keys);
        }
    }

    private List<UpdateCall> TakeAll(CallQueue queue)
    {
        lock (owners)
        {
            List<UpdateCall> calls = [.. queue.Calls];
            queue.Calls.Clear();
            return calls;
        }
    }

    private void PutBack(CallQueue queue, List<UpdateCall> calls, bool halve)
    {
        if (halve)
            queue.CallsMax = Math.Max(1, calls.Count / 2);
        lock (owners)
        {
            for (var at = calls.Count - 1; at >= 0; at--)
                queue.Calls.AddFirst(calls[at]);
        }
    }

    private void Claim(CallQueue queue, string[] keys)
    {
        foreach (var key in queue.Keys)
        {
            if (owners.GetValueOrDefault(key) == queue)
                owners.Remove(key);
        }

        queue.Keys = keys;
        foreach (var key in keys)
            owners.TryAdd(key, queue);
    }

    private sealed class CallQueue
    {
        public LinkedList<UpdateCall> Calls { get; } = [];

        /// <summary>The keys of its current round.</summary>
        public string[] Keys { get; set; } = [];

        public int CallsMax { get; set; } = RoundCallsMax;

        public int Losses { get; set; }
    }
}
