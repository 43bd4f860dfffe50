using System.Collections.Immutable;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;

namespace Lutra.Node.Api.Results;

/// <summary>Runs a transaction without writes as a linearizable read, so that it costs neither a log entry nor time of the applier.</summary>
/// <param name="state">Opens the ranges, all at one revision.</param>
internal sealed class ReadOnlyTransaction(ReadState state, ResultReader reader, CancellationToken cancellationToken)
{
    private int ranges;

    public async ValueTask<OperationResult> RunAsync(TransactionOperation transaction)
    {
        var succeeded = await AllHoldAsync(transaction.Compares).ConfigureAwait(false);
        var results = ImmutableArray.CreateBuilder<OperationResult>();
        foreach (var operation in succeeded ? transaction.Then : transaction.Else)
            results.Add(operation is TransactionOperation nested ? await RunAsync(nested).ConfigureAwait(false) : Open((RangeOperation)operation));
        return new TransactionResult(new Revision(state.Revision), succeeded, results.DrainToImmutable());
    }

    private DeferredKeys Open(RangeOperation range)
    {
        // As in etcd, only a request with more than one operation counts as a transaction.
        if (++ranges == 2)
            state.Measures.Transactions.Add();
        return state.Open(range);
    }

    private async ValueTask<bool> AllHoldAsync(ImmutableArray<Compare> compares)
    {
        foreach (var compare in compares)
        {
            var keys = new CompareSink(compare);
            var cursor = new RangeCursor(new RangeOperation(compare.Range, KeysOnly: !keys.ReadsValues), new ReadPoint(state.Revision));
            while (!cursor.IsDone && !keys.HasFailed)
                await reader.ReadSliceAsync(cursor, keys, cancellationToken).ConfigureAwait(false);
            if (!keys.Holds)
                return false;
        }

        return true;
    }
}
