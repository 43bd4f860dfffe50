using System.Collections.Immutable;

namespace Lutra.Keyspace;

/// <summary>
/// Executes a put, delete, range or transaction: chooses the branches, checks every operation on the state before, then runs them in order,
/// so that later reads see earlier writes. All or nothing.
/// </summary>
internal sealed class WriteExecutor(KeyTable keys, KeyspaceMeasures measures)
{
    private readonly TransactionPath path = new(keys);
    private bool buildsResult;
    private (int Puts, int Deletes, int Ranges) did;

    /// <param name="state">The state before.</param>
    /// <param name="buildResult">False if nobody waits for the result.</param>
    /// <param name="isKept">The result will be stored for repeats and must be small.</param>
    /// <param name="index">The index of the entry.</param>
    public Outcome Execute(Operation operation, in StateRecord state, ulong index, bool buildResult, bool isKept)
    {
        keys.Begin(state.Revision, index);
        path.Decide(operation);
        if (new WriteCheck(keys, path).Check(operation, state.Floor) is { } refusal)
            return new Outcome(null, refusal);
        if ((isKept || ResponseSizeLimit.IsWide(operation)) && CheckAnswer(operation, isKept) is { } tooLarge)
            return new Outcome(null, tooLarge);

        path.Restart();
        buildsResult = buildResult;
        did = default;
        var result = Run(operation);
        measures.Did(did.Puts, did.Deletes, did.Ranges);
        return new Outcome(result, null);
    }

    private Refusal? CheckAnswer(Operation operation, bool isKept)
    {
        path.Restart();
        CoveragePoints.ResponseSizeChecked.Hit();
        var bytesMax = isKept ? KeyspaceLimits.KeptResponseBytesMax : KeyspaceLimits.ResponseBytesMax;
        if (!new ResponseSizeLimit(keys, path, bytesMax).IsExceededBy(operation))
            return null;
        return new Refusal(LutraError.TooLarge, isKept
            ? $"The response could exceed {bytesMax} bytes, the limit for requests with an idempotency key. Request less data, or omit the "
                + "idempotency key."
            : $"The response could exceed the limit of {bytesMax} bytes. Request less data at once.");
    }

    private OperationResult? Run(Operation operation) => operation switch
    {
        PutOperation put => RunPut(put),
        DeleteOperation delete => RunDelete(delete),
        RangeOperation range => RunRange(range),
        TransactionOperation transaction => RunTransaction(transaction),
        _ => throw new InvalidOperationException($"Unexpected value: {operation.GetType().Name}."),
    };

    private PutResult? RunPut(PutOperation put)
    {
        did.Puts++;
        KeyValue? answered = null;
        if (put.IgnoreValue || (buildsResult && put.ReturnPrevious))
        {
            var isThere = keys.TryFind(put.Key.Span, keys.Revision, out var found);
            // Built before the put, because the found value is valid only until the next call.
            answered = isThere && buildsResult && put.ReturnPrevious ? found.ToKeyValue(put.Key.Span, withValue: true) : null;
            Put(put, isThere ? found.Live : default, put.IgnoreValue ? found.Value.Span : put.Value.Span);
        }
        else
        {
            Put(put, keys.FindNewest(put.Key.Span), put.Value.Span);
        }

        return buildsResult ? new PutResult(new Revision(keys.Revision), answered) : null;
    }

    private void Put(PutOperation put, in LiveKey previous, ReadOnlySpan<byte> value) =>
        keys.Put(put.Key.Span, previous, put.IgnoreLease ? previous.Lease : put.Lease, value);

    private DeleteResult? RunDelete(DeleteOperation delete)
    {
        did.Deletes++;
        var previous = buildsResult && delete.ReturnPrevious ? ImmutableArray.CreateBuilder<KeyValue>() : null;
        long deleted = 0;
        if (delete.Range.IsSingleKey)
        {
            if (keys.TryFind(delete.Range.From.Span, keys.Revision, out var found))
            {
                previous?.Add(found.ToKeyValue(delete.Range.From.Span, withValue: true));
                keys.Delete(delete.Range.From.Span, found.Lease);
                deleted = 1;
            }
        }
        else
        {
            // The view does not include the tombstones that are added during the walk.
            using var view = keys.Pin();
            var walk = new LiveKeyCursor(view, delete.Range, keys.Revision);
            var needsVersion = previous is not null || LeaseReader.MayHaveKeys(view);
            for (; needsVersion ? walk.MoveNext() : walk.MoveNextKey(); deleted++)
            {
                previous?.Add(walk.Version.ToKeyValue(walk.Key, withValue: true));
                keys.Delete(walk.Key, needsVersion ? walk.Version.Lease : 0);
            }
        }

        return buildsResult ? new DeleteResult(new Revision(keys.Revision), deleted, previous?.DrainToImmutable() ?? []) : null;
    }

    private RangeResult? RunRange(RangeOperation range)
    {
        did.Ranges++;
        if (!buildsResult)
            return null;
        var revision = range.Revision.Value == 0 ? keys.Revision : range.Revision.Value;
        if (range.Range.IsSingleKey)
        {
            KeyVersion? found = keys.TryFind(range.Range.From.Span, revision, out var version) ? version : null;
            return RangeReader.ReadSingle(found, range, keys.Revision);
        }

        using var view = keys.Pin();
        // The size was checked before.
        return RangeReader.Read(view, range, revision, keys.Revision, responseBytesMax: long.MaxValue, counter: null);
    }

    private TransactionResult? RunTransaction(TransactionOperation transaction)
    {
        var branch = path.Branch(transaction, out var succeeded);
        var results = buildsResult ? ImmutableArray.CreateBuilder<OperationResult>(branch.Length) : null;
        foreach (var operation in branch)
        {
            var result = Run(operation);
            results?.Add(result!);
        }

        return results is null ? null : new TransactionResult(new Revision(keys.Revision), succeeded, results.MoveToImmutable());
    }
}
