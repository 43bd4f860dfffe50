using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Api.Handlers;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Cluster;

/// <summary>
/// Reads the keys of a result as the server does for a slow client: in slices, each from the newest tables, with only a hold on the
/// history in between. Writes, compactions, merges and state transfers happen during the pauses, and must not show in the result.
/// </summary>
/// <param name="history">Taken before the request began. It is disposed at the end.</param>
internal sealed class SlicedResult(HistoryHold history, CorruptionGuard guard, SimulatedProcess process, Random random)
{
    private const double LongPauseChance = 0.02;
    private const double RewindChance = 0.05;

    // Doubles with each slice, so that a large result takes few more of them than a small one.
    private long sliceKeys = random.Next(1, 64);

    public void Read(OperationResult result, Action<OperationResult> done, Action<LutraException> failed) => Resolve(
        result,
        whole =>
        {
            history.Dispose();
            done(whole);
        },
        reason =>
        {
            history.Dispose();
            failed(reason);
        });

    private void Resolve(OperationResult result, Action<OperationResult> done, Action<LutraException> failed)
    {
        if (result is DeferredKeys deferred)
            ReadSliceLater(deferred, deferred.Collector(long.MaxValue), done, failed);
        else if (result is TransactionResult transaction)
            ResolveFrom(transaction, 0, done, failed);
        else
            done(result);
    }

    private void ResolveFrom(TransactionResult transaction, int at, Action<OperationResult> done, Action<LutraException> failed)
    {
        while (at < transaction.Results.Length && transaction.Results[at] is not (DeferredKeys or TransactionResult))
            at++;
        if (at == transaction.Results.Length)
            done(transaction);
        else
            Resolve(transaction.Results[at], GoOn, failed);

        void GoOn(OperationResult inner) =>
            ResolveFrom(transaction with { Results = transaction.Results.SetItem(at, inner) }, at + 1, done, failed);
    }

    private void ReadSliceLater(DeferredKeys deferred, KeyCollector keys, Action<OperationResult> done, Action<LutraException> failed)
    {
        var pauseMax = random.Chance(LongPauseChance) ? TimeSpan.FromSeconds(1) : TimeSpan.FromMilliseconds(1);
        process.After(pauseMax * random.NextDouble(), () =>
        {
            try
            {
                ReadSlice(deferred.Cursor, keys);
            }
            catch (LutraException reason)
            {
                failed(reason);
                return;
            }

            if (deferred.Cursor.IsDone)
                done(deferred.With(keys.Take()));
            else
                ReadSliceLater(deferred, keys, done, failed);
        });
    }

    private void ReadSlice(ResultCursor cursor, KeyCollector keys)
    {
        guard.Read((history, cursor, keys, budget: sliceKeys), static slice =>
        {
            using var view = slice.history.PinFor(slice.cursor);
            slice.cursor.Read(view, slice.keys, ref slice.budget, long.MaxValue);
            return slice.budget;
        });
        sliceKeys = Math.Min(2 * sliceKeys, int.MaxValue);

        // As a read does that has to wait for memory.
        if (random.Chance(RewindChance))
        {
            cursor.Rewind();
            keys.Discard();
        }
    }
}
