using Lutra.Abstractions.History;
using Lutra.Recipes.Transactions;

namespace Lutra.Recipes.History;

/// <summary>
/// Carries out a page of a revert or an undo in one transaction, which compares that no key has changed since its step was decided.
/// </summary>
internal sealed class RevertWriter(ILutraClient store, bool dropsEndedLeases)
{
    private const int ConflictsMax = 3;

    /// <summary>Writes the steps, and corrects the actions of those whose key or lease has changed meanwhile.</summary>
    /// <param name="steps">Each has another key.</param>
    public Task WriteAsync(RevertStep[] steps, CancellationToken cancellationToken) =>
        WriteBatchAsync(steps, [.. Enumerable.Range(0, steps.Length).Where(at => steps[at].IsWrite)], cancellationToken);

    /// <summary>Reads the newest versions of keys; null for those that do not exist.</summary>
    public async Task<List<KeyValue?>> ReadAsync(IEnumerable<ReadOnlyMemory<byte>> keys, bool keysOnly, CancellationToken cancellationToken)
    {
        var found = new List<KeyValue?>();
        foreach (var batch in keys.Chunk(LutraLimits.TransactionOperationsMax))
            found.AddRange(await ReadBatchAsync(batch, Revision.None, keysOnly, cancellationToken).ConfigureAwait(false));
        return found;
    }

    /// <summary>Reads at a revision, and at most as many keys as a transaction has operations.</summary>
    public async Task<KeyValue?[]> ReadBatchAsync(
        ReadOnlyMemory<byte>[] keys, Revision at, bool keysOnly, CancellationToken cancellationToken)
    {
        try
        {
            var ranges = keys.Select(key => new RangeOperation(KeyRange.Single(key), Revision: at, KeysOnly: keysOnly));
            var reads = new TransactionOperation([], [.. ranges], []);
            var read = await store.TransactAsync(reads, default, cancellationToken).ConfigureAwait(false);
            return [.. read.Results.Select(static result => ((RangeResult)result).KeyValues.FirstOrDefault())];
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge && keys.Length > 1)
        {
            var first = await ReadBatchAsync(keys[..(keys.Length / 2)], at, keysOnly, cancellationToken).ConfigureAwait(false);
            return [.. first, .. await ReadBatchAsync(keys[first.Length..], at, keysOnly, cancellationToken).ConfigureAwait(false)];
        }
    }

    private static Compare IsUntouched(RevertStep step) => AtomicWrite.IsAt(step.Difference.Key, step.ModRevision);

    private static Operation OperationOf(RevertStep step) => step.Difference.Before is { } before
        ? new PutOperation(before.Key, before.Value, step.Action == UndoAction.Restore ? before.Lease : 0)
        : new DeleteOperation(KeyRange.Single(step.Difference.Key));

    /// <param name="batch">Indexes of steps.</param>
    private async Task WriteBatchAsync(RevertStep[] steps, int[] batch, CancellationToken cancellationToken)
    {
        for (var conflicts = 0; batch.Length > 0; batch = [.. batch.Where(at => steps[at].IsWrite)])
        {
            // Under steady writes to its keys a large batch would never succeed.
            if (conflicts >= ConflictsMax && batch.Length > LutraLimits.TransactionOperationsMax)
                batch = await WriteHalfAsync().ConfigureAwait(false);
            try
            {
                var written = AtomicWrite.TryAsync(
                    store, [.. batch.Select(at => IsUntouched(steps[at]))], [.. batch.Select(at => OperationOf(steps[at]))],
                    cancellationToken);
                if (await written.ConfigureAwait(false) is not null)
                    return;
                conflicts++;
                await RefuseChangedAsync(steps, batch, cancellationToken).ConfigureAwait(false);
            }
            catch (LutraException refused) when (refused.Error is LutraError.TooLarge or LutraError.LeaseNotFound && batch.Length > 1)
            {
                // Halving finds the server's limit, or the key whose lease has ended.
                batch = await WriteHalfAsync().ConfigureAwait(false);
            }
            catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
            {
                steps[batch[0]] = steps[batch[0]] with { Action = RevertStep.WithEndedLease(dropsEndedLeases) };
            }
        }

        // Returns the other half.
        async Task<int[]> WriteHalfAsync()
        {
            await WriteBatchAsync(steps, batch[..(batch.Length / 2)], cancellationToken).ConfigureAwait(false);
            return batch[(batch.Length / 2)..];
        }
    }

    private async Task RefuseChangedAsync(RevertStep[] steps, int[] batch, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte>[] keys = [.. batch.Select(at => steps[at].Difference.Key)];
        foreach (var (at, now) in batch.Zip(await ReadAsync(keys, keysOnly: true, cancellationToken).ConfigureAwait(false)))
        {
            if ((now?.ModRevision.Value ?? 0) != steps[at].ModRevision)
                steps[at] = steps[at] with { Action = UndoAction.ChangedSince };
        }
    }
}
