using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Estimates the largest possible response before anything is written, so that every node refuses a request with a too large response as a
/// whole, even if it builds no response. Stops reading at the limit.
/// </summary>
/// <param name="freeResults">So many results of a transaction's operations count only with the keys that they return.</param>
internal sealed class ResponseSizeLimit(KeyTable keys, TransactionPath path, long bytesMax, int freeResults)
{
    private const int ResultBytes = KeyspaceLimits.ResultOverheadBytes;

    private long responseBytes;
    private int results;

    // Puts so far: each may be returned by a later read of the same transaction.
    private long putBytes;

    /// <summary>Whether an operation may return a whole range.</summary>
    public static bool IsWide(Operation operation) => operation switch
    {
        DeleteOperation delete => delete.ReturnPrevious && !delete.Range.IsSingleKey,
        RangeOperation range => !range.CountOnly && !range.Range.IsSingleKey,
        TransactionOperation transaction => AnyIsWide(transaction.Then) || AnyIsWide(transaction.Else),
        _ => false,
    };

    public bool IsExceededBy(Operation operation)
    {
        Add(operation);
        return responseBytes > bytesMax;
    }

    private static bool AnyIsWide(System.Collections.Immutable.ImmutableArray<Operation> operations)
    {
        foreach (var operation in operations)
        {
            if (IsWide(operation))
                return true;
        }

        return false;
    }

    private void Add(Operation operation)
    {
        if (results == 0 || results > freeResults)
            responseBytes += ResultBytes;
        results++;
        if (responseBytes > bytesMax)
            return;
        switch (operation)
        {
            case PutOperation put:
                if (put.ReturnPrevious)
                    AddRange(new RangeOperation(KeyRange.Single(put.Key)));
                putBytes += SizeBytes(put.Key.Length, put.Value.Length);
                if (put.IgnoreValue && keys.TryFind(put.Key.Span, keys.Revision, out var kept))
                    putBytes += kept.Value.Length;
                break;
            case DeleteOperation { ReturnPrevious: true } delete:
                AddRange(new RangeOperation(delete.Range));
                break;
            case RangeOperation { CountOnly: false } range:
                AddRange(range);
                responseBytes += putBytes;
                break;
            case TransactionOperation transaction:
                foreach (var inner in path.Branch(transaction, out _))
                    Add(inner);
                break;
        }
    }

    private void AddRange(RangeOperation range)
    {
        // With a limit, the response is at most as large as that many of the largest keys.
        var largest = range.Limit > 0 ? new PriorityQueue<long, long>() : null;
        var revision = range.Revision.Value == 0 ? keys.Revision : range.Revision.Value;
        using var view = keys.Pin();
        var walk = new LiveKeyCursor(view, range.Range, revision);
        while (responseBytes <= bytesMax && walk.MoveNext(withValue: !range.KeysOnly))
        {
            keys.ReportProgress();
            if (!RevisionFilter.Passes(range, walk.Version))
                continue;
            var size = SizeBytes(walk.Key.Length, range.KeysOnly ? 0 : walk.Version.Value.Length);
            responseBytes += size;
            if (largest is null)
                continue;
            largest.Enqueue(size, size);
            if (largest.Count > range.Limit)
                responseBytes -= largest.Dequeue();
        }
    }

    private static long SizeBytes(int keyBytes, int valueBytes) => keyBytes + valueBytes + KeyspaceLimits.KeyValueOverheadBytes;
}
