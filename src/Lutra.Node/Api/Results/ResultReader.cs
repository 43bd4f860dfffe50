using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Handlers;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Node.Api.Results;

/// <summary>
/// The result of one request, whose keys (<see cref="DeferredKeys"/>) are read in slices on the account of its client. Every API reads keys
/// this way. Not thread-safe.
/// </summary>
/// <param name="ahead">Null to read cold blocks on the calling thread.</param>
internal sealed class ResultReader(HistoryHold history, CorruptionGuard damage, ClientAccount client, ReadAhead? ahead = null) : IDisposable
{
    // The factor by which the reservation for sorting and collecting grows.
    private const int WorkGrowth = 16;

    private long budget = client.IsBusy ? 0 : SliceScheduler.FirstSliceKeys;
    private long collectedBytes;
    private TableView? pinned;

    public OperationResult Result { get; set; } = null!;

    /// <summary>Whether the request has changed the store, so that a failure must not look like a refusal.</summary>
    public bool HasWritten { get; set; }

    /// <summary>The memory for sorting and collecting; null while little is needed.</summary>
    public Reservation? Work { get; private set; }

    private long WorkBytesMax => client.Accounts.Limits.WorkBytesMax;

    /// <summary>Reads all further slices from one view, for data without history. That holds memtables, so it counts as the largest work.</summary>
    public async ValueTask PinAsync(CancellationToken cancellationToken)
    {
        Work = await client.ReserveWorkAsync(WorkBytesMax, cancellationToken).ConfigureAwait(false);
        pinned = damage.Read(history, static held => held.PinDetached());
    }

    /// <summary>Reads one slice.</summary>
    public ValueTask ReadSliceAsync(ResultCursor cursor, IKeySink sink, CancellationToken cancellationToken) =>
        ahead is not null && cursor.Probe() is { } probe
            ? LoadAndReadAsync(probe, cursor, sink, cancellationToken)
            : ReadNowOrInTurnAsync(cursor, sink, cancellationToken);

    /// <summary>Reads to the end, into a sink that refuses no key.</summary>
    public async ValueTask ReadAllAsync(ResultCursor cursor, IKeySink sink, CancellationToken cancellationToken)
    {
        while (!cursor.IsDone)
        {
            await ReadSliceAsync(cursor, sink, cancellationToken).ConfigureAwait(false);
            var neededBytes = Math.Min(cursor.PeakBytes + (cursor.IsDone ? 0 : sink.HeldBytes), WorkBytesMax);
            if (neededBytes <= (Work?.Bytes ?? AdmissionLimits.SmallBytes))
                continue;

            // A call that waits for memory must hold none.
            Work?.Dispose();
            var reserving = client.ReserveWorkAsync(Math.Min(neededBytes * WorkGrowth, WorkBytesMax), cancellationToken);
            if (!reserving.IsCompleted)
            {
                cursor.Rewind();
                sink.Discard();
            }

            Work = await reserving.ConfigureAwait(false);
        }
    }

    /// <summary>Returns the result with copies of all its keys.</summary>
    /// <exception cref="LutraException">Too large: they take more than <paramref name="bytesMax"/>.</exception>
    public ValueTask<OperationResult> CollectAsync(long bytesMax, CancellationToken cancellationToken) =>
        CollectAsync(Result, bytesMax, cancellationToken);

    public void Dispose()
    {
        Work?.Dispose();
        pinned?.Dispose();
        history.Dispose();
    }

    private async ValueTask<OperationResult> CollectAsync(OperationResult result, long bytesMax, CancellationToken cancellationToken)
    {
        if (result is DeferredKeys deferred)
        {
            var keys = deferred.Collector(bytesMax - collectedBytes);
            await ReadAllAsync(deferred.Cursor, keys, cancellationToken).ConfigureAwait(false);
            collectedBytes += keys.HeldBytes;
            return deferred.With(keys.Take());
        }

        if (result is not TransactionResult transaction)
            return result;
        var results = ImmutableArray.CreateBuilder<OperationResult>(transaction.Results.Length);
        foreach (var inner in transaction.Results)
            results.Add(await CollectAsync(inner, bytesMax, cancellationToken).ConfigureAwait(false));
        return transaction with { Results = results.MoveToImmutable() };
    }

    private async ValueTask LoadAndReadAsync(CacheProbe probe, ResultCursor cursor, IKeySink sink, CancellationToken cancellationToken)
    {
        await ahead!.LoadAsync([probe]).ConfigureAwait(false);
        await ReadNowOrInTurnAsync(cursor, sink, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask ReadNowOrInTurnAsync(ResultCursor cursor, IKeySink sink, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        if (budget <= 0 || (cursor is not RangeCursor { IsSingleKey: true } && client.Accounts.Slices.IsFull))
            return ReadInTurnAsync(cursor, sink, cancellationToken);
        Read(cursor, sink);
        return ValueTask.CompletedTask;
    }

    private async ValueTask ReadInTurnAsync(ResultCursor cursor, IKeySink sink, CancellationToken cancellationToken)
    {
        var (slices, isFirst) = (client.Accounts.Slices, budget > 0);
        using var turn = isFirst
            ? await slices.FirstTurnAsync(client, cancellationToken).ConfigureAwait(false)
            : await slices.TurnAsync(client, cancellationToken).ConfigureAwait(false);
        budget = isFirst ? budget : SliceScheduler.SliceKeys;
        Read(cursor, sink);
        budget = isFirst ? budget : 0;
    }

    private void Read(ResultCursor cursor, IKeySink sink)
    {
        try
        {
            budget = damage.Read((history, pinned, cursor, sink, budget, WorkBytesMax), static slice =>
            {
                using var newest = slice.pinned is null ? slice.history.PinFor(slice.cursor) : null;
                slice.cursor.Read(newest ?? slice.pinned!, slice.sink, ref slice.budget, slice.WorkBytesMax);
                return slice.budget;
            });
        }
        catch (LutraException failure) when (HasWritten)
        {
            throw new LutraException(
                LutraError.OutcomeUnknown, $"The write was applied at revision {Result.Revision}, but its response could not be read ({failure.Error}).", failure);
        }
    }
}
