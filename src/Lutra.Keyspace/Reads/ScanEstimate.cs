using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>Walks the ranges that the applier would walk for a write, in both branches, to learn the cost before the write is proposed.</summary>
/// <param name="readsResult">Whether the applier also reads the ranges of the response, as it does for an idempotency key.</param>
/// <param name="costMax">The estimate ends at this cost.</param>
internal sealed class ScanEstimate(Operation operation, bool readsResult, long revision, long costMax) : ResultCursor
{
    /// <summary>The cost of a lookup or a write, in units of <see cref="LiveKeyCursor.Budget"/>.</summary>
    public const int OperationCost = 8;

    private readonly Scan[] scans = [.. ScansOf(operation, readsResult)];
    private int current;
    private byte[]? next;

    public long Cost { get; private set; }

    public static bool IsNeeded(Operation operation, bool readsResult) => operation switch
    {
        DeleteOperation delete => !delete.Range.IsSingleKey,
        RangeOperation range => readsResult && !range.Range.IsSingleKey,
        TransactionOperation transaction => transaction.Compares.Any(static compare => !compare.Range.IsSingleKey)
            || IsNeeded(transaction.Then.AsSpan(), readsResult) || IsNeeded(transaction.Else.AsSpan(), readsResult),
        _ => false,
    };

    public override void Read(TableView view, IKeySink sink, ref long budget, long memoryBytesMax)
    {
        while (!(IsDone = current == scans.Length || Cost >= costMax) && budget > 0)
        {
            var (range, compare, deletes) = scans[current];
            var walk = new LiveKeyCursor(view, next is null ? range : range with { From = next }, revision) { Budget = budget };
            var withValue = compare is { Target: CompareTarget.Value };
            while (compare is null ? walk.MoveNextKey() : walk.MoveNext(withValue) && CompareEvaluator.HoldsFor(compare, walk.Version))
                Cost += deletes ? OperationCost : 0;
            var spent = budget - walk.Budget + OperationCost;
            (Cost, budget) = (Cost + spent, budget - spent);
            (current, next) = walk.IsPaused ? (current, walk.Key.ToArray()) : (current + 1, null);
        }
    }

    public override void Rewind() => (current, next, Cost, IsDone) = (0, null, 0, false);

    private static bool IsNeeded(ReadOnlySpan<Operation> operations, bool readsResult)
    {
        foreach (var inner in operations)
        {
            if (IsNeeded(inner, readsResult))
                return true;
        }

        return false;
    }

    private static IEnumerable<Scan> ScansOf(Operation operation, bool readsResult) => operation switch
    {
        DeleteOperation { Range.IsSingleKey: false } delete => [new Scan(delete.Range, Deletes: true)],
        RangeOperation { Range.IsSingleKey: false } range when readsResult => [new Scan(range.Range)],
        TransactionOperation transaction => transaction.Compares.Where(static compare => !compare.Range.IsSingleKey)
            .Select(static compare => new Scan(compare.Range, compare))
            .Concat(transaction.Then.Concat(transaction.Else).SelectMany(inner => ScansOf(inner, readsResult))),
        _ => [],
    };

    private readonly record struct Scan(KeyRange Range, Compare? Compare = null, bool Deletes = false);
}
