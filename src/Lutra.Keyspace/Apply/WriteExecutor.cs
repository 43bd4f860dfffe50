using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Ranges;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Scheduling;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Executes a put, delete, range or transaction: chooses the branches, checks every operation on the state before, then runs them in order,
/// so that later reads see earlier writes. All or nothing. It pauses when a slice is full, between operations or within a deletion.
/// It reads no keys for a result: the caller does that afterwards (<see cref="DeferredKeys"/>).
/// </summary>
internal sealed class WriteExecutor(KeyTable keys, KeyspaceMeasures measures)
{
    private readonly TransactionPath path = new(keys);
    private readonly KeyDeletion deletion = new(keys);

    // The transactions that have begun and not ended, the innermost last.
    private readonly List<OpenBranch> branches = [];
    private Operation? request;
    private bool buildsResult;
    private bool storesResult;
    private (int Puts, int Deletes, int Ranges) did;

    public TransactionPath Path => path;

    /// <param name="state">The state before.</param>
    /// <param name="buildResult">False if nobody waits for the result.</param>
    /// <param name="isKept">The result will be stored for repeats and must be small.</param>
    /// <param name="index">The index of the entry.</param>
    /// <returns>Null if the slice is full: call <see cref="Continue"/>.</returns>
    public Outcome? Execute(Operation operation, in StateRecord state, ulong index, bool buildResult, bool isKept)
    {
        keys.Begin(state.Revision, index);
        if (Check(operation, state, isKept) is { } refusal)
            return new Outcome(null, refusal);
        (buildsResult, storesResult) = (buildResult, isKept);
        did = default;
        request = operation;
        return Continue();
    }

    /// <summary>Chooses the branches and changes nothing. Unless the write is refused, <see cref="Path"/> is ready for a walk.</summary>
    public Refusal? Check(Operation operation, in StateRecord state, bool isKept)
    {
        path.Decide(operation);
        if (new WriteCheck(keys, path).Check(operation, state.Floor) is { } refusal)
            return refusal;
        var isLimited = isKept || (state.FeatureLevel < KeyspaceLimits.StreamedResultsFeatureLevel && ResponseSizeLimit.IsWide(operation));
        if (isLimited && CheckAnswer(operation, isKept, state.FeatureLevel) is { } tooLarge)
            return tooLarge;

        path.Restart();
        return null;
    }

    /// <summary>Executes the next slice; null if more remains.</summary>
    public Outcome? Continue()
    {
        if (!TryRun(request!, depth: 0, out var result))
            return null;
        request = null;
        measures.Did(did.Puts, did.Deletes, did.Ranges);
        return new Outcome(result, null);
    }

    private Refusal? CheckAnswer(Operation operation, bool isKept, uint featureLevel)
    {
        path.Restart();
        KeyspaceCoverage.ResponseSizeChecked.Hit();
        var bytesMax = isKept ? KeyspaceLimits.KeptResponseBytesMax : KeyspaceLimits.ResponseBytesMax;
        var freeResults = featureLevel >= KeyspaceLimits.LargeRequestsFeatureLevel ? KeyspaceLimits.LargeOperationsMax : 0;
        if (!new ResponseSizeLimit(keys, path, bytesMax, freeResults).IsExceededBy(operation))
            return null;
        return new Refusal(LutraError.TooLarge, isKept
            ? $"The response could exceed {bytesMax} bytes, the limit for requests with an idempotency key. Request less data, or omit the "
                + "idempotency key."
            : $"The response could exceed the limit of {bytesMax} bytes. Request less data at once.");
    }

    private bool TryRun(Operation operation, int depth, out OperationResult? result)
    {
        switch (operation)
        {
            case PutOperation put:
                result = RunPut(put);
                return true;
            case RangeOperation range:
                result = RunRange(range);
                return true;
            case DeleteOperation delete:
                return TryRunDelete(delete, out result);
            case TransactionOperation transaction:
                return TryRunTransaction(transaction, depth, out result);
            default:
                throw new InvalidOperationException($"No rule for {operation.GetType().Name}.");
        }
    }

    private OperationResult? RunPut(PutOperation put)
    {
        did.Puts++;
        var (before, previous) = (keys.Now, keys.FindNewest(put.Key.Span));
        var value = put.IgnoreValue && keys.TryFind(put.Key.Span, keys.Revision, out var found)
            ? found.Value
            : CompressedValue.EncodingOf(put.Value);
        KeyspaceCoverage.CompressedValueStored.HitIf(value.IsCompressed);
        keys.Put(put.Key.Span, previous, put.IgnoreLease ? previous.Lease : put.Lease, value);
        if (!buildsResult)
            return null;
        var result = new PutResult(new Revision(keys.Revision), null);
        return put.ReturnPrevious && previous.Exists ? WithKeys(result, new RangeOperation(KeyRange.Single(put.Key)), before) : result;
    }

    private bool TryRunDelete(DeleteOperation delete, out OperationResult? result)
    {
        if (!deletion.IsRunning)
        {
            did.Deletes++;
            deletion.Begin(delete.Range);
        }

        var isDone = deletion.Advance() == Work.Finished;
        result = isDone && buildsResult ? new DeleteResult(new Revision(keys.Revision), deletion.Deleted, []) : null;
        if (result is not null && delete.ReturnPrevious && deletion.Deleted > 0)
            result = WithKeys(result, new RangeOperation(delete.Range), deletion.Before);
        return isDone;
    }

    private OperationResult? RunRange(RangeOperation range)
    {
        did.Ranges++;
        var at = range.Revision.Value == 0 ? keys.Now : new ReadPoint(range.Revision.Value);
        return buildsResult ? WithKeys(new RangeResult(new Revision(keys.Revision), [], 0, More: false), range, at) : null;
    }

    private OperationResult WithKeys(OperationResult result, RangeOperation range, ReadPoint at)
    {
        var deferred = new DeferredKeys(result, RangeCursor.Open(range, at));
        if (!storesResult)
            return deferred;
        // The idempotency record needs the keys now. Their size was checked before.
        return keys.Read(deferred);
    }

    private bool TryRunTransaction(TransactionOperation transaction, int depth, out OperationResult? result)
    {
        if (branches.Count == depth)
        {
            var chosen = path.Branch(transaction, out var holds);
            branches.Add(new OpenBranch(chosen, holds, buildsResult ? new OperationResult[chosen.Length] : null, Next: 0));
        }

        result = null;
        var (operations, succeeded, results, next) = branches[depth];
        for (; next < operations.Length; next++)
        {
            if (keys.IsSliceFull || !TryRun(operations[next], depth + 1, out var inner))
            {
                branches[depth] = branches[depth] with { Next = next };
                return false;
            }

            keys.ReportProgress();
            results?[next] = inner!;
        }

        branches.RemoveAt(depth);
        if (results is not null)
            result = new TransactionResult(new Revision(keys.Revision), succeeded, ImmutableCollectionsMarshal.AsImmutableArray(results));
        return true;
    }

    /// <param name="Next">The first operation that is not complete.</param>
    private readonly record struct OpenBranch(ImmutableArray<Operation> Operations, bool Succeeded, OperationResult[]? Results, int Next);
}
