using System.Collections.Immutable;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Ranges;

/// <summary>A result whose keys are still in the tables: those of a range, or the previous versions of what a write changed.</summary>
/// <param name="Shape">The result without its keys.</param>
internal sealed record DeferredKeys(OperationResult Shape, ResultCursor Cursor) : OperationResult(Shape.Revision)
{
    /// <param name="revision">The store's revision, for the response header.</param>
    public static DeferredKeys OfRange(long revision, ResultCursor cursor) => new(new RangeResult(new Revision(revision), [], 0, More: false), cursor);

    /// <summary>Reads all deferred keys of a result at once.</summary>
    public static OperationResult Resolve(OperationResult result, TableView view) => result switch
    {
        DeferredKeys deferred => deferred.Read(view),
        TransactionResult transaction => transaction with { Results = [.. transaction.Results.Select(inner => Resolve(inner, view))] },
        _ => result,
    };

    /// <summary>Returns a collector for its keys. A single key is never too large.</summary>
    public KeyCollector Collector(long bytesMax) => new(Cursor is RangeCursor { IsSingleKey: true } ? long.MaxValue : bytesMax);

    /// <summary>Reads the keys in one slice.</summary>
    public OperationResult Read(TableView view, long bytesMax = long.MaxValue)
    {
        var keys = Collector(bytesMax);
        for (var budget = long.MaxValue; !Cursor.IsDone;)
            Cursor.Read(view, keys, ref budget, bytesMax);
        return With(keys.Take());
    }

    /// <summary>The result, once the cursor has been done.</summary>
    public OperationResult With(ImmutableArray<KeyValue> keys) => (Shape, Cursor) switch
    {
        (PutResult put, _) => put with { Previous = keys.FirstOrDefault() },
        (DeleteResult delete, _) => delete with { Previous = keys },
        (_, RangeCursor range) => new RangeResult(Revision, keys, range.Count, range.More),
        (_, SortedRangeCursor sorted) => new RangeResult(Revision, keys, sorted.Count, sorted.More),
        _ => new RangeResult(Revision, keys, keys.Length, More: false),
    };
}
