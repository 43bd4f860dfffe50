namespace Lutra.Extensions.Hosting.Caching;

/// <summary>
/// Sends the small puts that callers make at the same moment as one transaction, which costs the cluster much less than each on its own.
/// While the last two batches are being written, the next gathers puts until either ends, or for a few milliseconds. Thread-safe.
/// </summary>
internal sealed class PutBatches(ILutraClient store, TimeProvider time)
{
    // Together they stay below the default limits of a request.
    private const int PutsMax = 64;
    private const int PutBytesMax = 16 * 1024;

    // Fairness queues a batch behind the callers whom an earlier one has woken, so that their next puts still join it.
    private const TaskContinuationOptions Behind = TaskContinuationOptions.PreferFairness | TaskContinuationOptions.DenyChildAttach;

    private static readonly TimeSpan GatherMax = TimeSpan.FromMilliseconds(5);

    private readonly Lock gate = new();
    private (Task Older, Task Newer) last = (Task.CompletedTask, Task.CompletedTask);
    private Batch? open;

    /// <param name="key">The key of the put, as text.</param>
    public async ValueTask PutAsync(string key, PutOperation put, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var isSmall = put.Key.Length + put.Value.Length <= PutBytesMax;
        if (!isSmall || !await Join(key, new(put, cancellationToken)).WaitAsync(cancellationToken).ConfigureAwait(false))
            await store.PutAsync(put, default, cancellationToken).ConfigureAwait(false);
    }

    private Task<bool> Join(string key, WaitingPut put)
    {
        lock (gate)
        {
            // A transaction cannot write a key twice.
            if (open is null || open.Puts.Count == PutsMax || !open.Puts.TryAdd(key, put))
            {
                var puts = new Dictionary<string, WaitingPut> { [key] = put };
                var gathered = GatherAsync(Task.WhenAny(last.Older, last.Newer));
                open = new Batch(puts, gathered.ContinueWith(_ => TryWriteAsync(puts), default, Behind, TaskScheduler.Default).Unwrap());
                last = (last.Newer, open.Written);
            }

            return open.Written;
        }
    }

    private async Task GatherAsync(Task until) =>
        await until.WaitAsync(GatherMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Returns false if nothing was written, and each caller is to try alone: the refusal may concern one of the puts, or their number.
    private async Task<bool> TryWriteAsync(Dictionary<string, WaitingPut> puts)
    {
        lock (gate)
        {
            if (open?.Puts == puts)
                open = null;
        }

        // A caller who has given up may since have removed the key.
        PutOperation[] wanted = [.. puts.Values.Where(one => !one.Cancellation.IsCancellationRequested).Select(one => one.Put)];
        try
        {
            if (wanted is [var only])
                await store.PutAsync(only).ConfigureAwait(false);
            else if (wanted.Length > 1)
                await store.TransactAsync(new TransactionOperation([], [.. wanted], [])).ConfigureAwait(false);
            return true;
        }
        catch (LutraException refused)
            when (wanted.Length > 1 && refused.CertainlyNotDone && refused.Error is not (LutraError.Unavailable or LutraError.Overloaded))
        {
            return false;
        }
    }

    private readonly record struct WaitingPut(PutOperation Put, CancellationToken Cancellation);

    private sealed record Batch(Dictionary<string, WaitingPut> Puts, Task<bool> Written);
}
