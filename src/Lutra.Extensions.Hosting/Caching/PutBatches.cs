namespace Lutra.Extensions.Hosting;

/// <summary>
/// Sends the small puts that callers make at the same moment as one transaction, which costs the cluster much less than each on its own.
/// While the last two batches are being written, the next gathers puts until the older one ends, or for a few milliseconds. Thread-safe.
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
        if (!isSmall || !await Join(key, put).WaitAsync(cancellationToken).ConfigureAwait(false))
            await store.PutAsync(put, default, cancellationToken).ConfigureAwait(false);
    }

    private Task<bool> Join(string key, PutOperation put)
    {
        lock (gate)
        {
            // A transaction cannot write a key twice.
            if (open is null || open.Puts.Count == PutsMax || !open.Puts.TryAdd(key, put))
            {
                var puts = new Dictionary<string, PutOperation> { [key] = put };
                var written = GatherAsync(last.Older).ContinueWith(_ => TryWriteAsync(puts), default, Behind, TaskScheduler.Default);
                open = new Batch(puts, written.Unwrap());
                last = (last.Newer, open.Written);
            }

            return open.Written;
        }
    }

    private async Task GatherAsync(Task until) =>
        await until.WaitAsync(GatherMax, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Returns false if nothing was written, and each caller is to try alone: the refusal may concern one of the puts, or their number.
    private async Task<bool> TryWriteAsync(Dictionary<string, PutOperation> puts)
    {
        lock (gate)
        {
            if (open?.Puts == puts)
                open = null;
        }

        try
        {
            if (puts.Count == 1)
                await store.PutAsync(puts.Values.First()).ConfigureAwait(false);
            else
                await store.TransactAsync(new TransactionOperation([], [.. puts.Values], [])).ConfigureAwait(false);
            return true;
        }
        catch (LutraException refused)
            when (puts.Count > 1 && refused.CertainlyNotDone && refused.Error is not (LutraError.Unavailable or LutraError.Overloaded))
        {
            return false;
        }
    }

    private sealed record Batch(Dictionary<string, PutOperation> Puts, Task<bool> Written);
}
