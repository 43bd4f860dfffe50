using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// The chosen branches of a transaction and its nested transactions, all decided on the state before it. Each walk over the operations
/// meets the transactions in the same order.
/// </summary>
internal sealed class TransactionPath(KeyTable keys)
{
    private readonly List<bool> succeeded = [];
    private int next;

    /// <summary>Chooses the branch of every transaction that will be executed.</summary>
    public void Decide(Operation operation)
    {
        succeeded.Clear();
        RangeCompares? ranges = null;
        Decide(operation, operation, ref ranges);
        Restart();
    }

    /// <summary>Begins a new walk.</summary>
    public void Restart() => next = 0;

    /// <summary>The chosen branch of the next transaction of the walk.</summary>
    public ImmutableArray<Operation> Branch(TransactionOperation transaction, out bool hasSucceeded)
    {
        hasSucceeded = succeeded[next++];
        return hasSucceeded ? transaction.Then : transaction.Else;
    }

    /// <param name="ranges">Null until a branch depends on a range.</param>
    private void Decide(Operation request, Operation operation, ref RangeCompares? ranges)
    {
        if (operation is not TransactionOperation transaction)
            return;
        var holds = AllHold(request, transaction, ref ranges);
        KeyspaceCoverage.TransactionTookElse.HitIf(!holds);
        succeeded.Add(holds);
        foreach (var inner in holds ? transaction.Then : transaction.Else)
            Decide(request, inner, ref ranges);
    }

    private bool AllHold(Operation request, TransactionOperation transaction, ref RangeCompares? ranges)
    {
        var hasRanges = false;
        foreach (var compare in transaction.Compares)
        {
            if (!compare.Range.IsSingleKey)
                hasRanges = true;
            else if (!HoldsForKey(compare))
                return false;
        }

        return !hasRanges || (ranges ??= new RangeCompares(request, keys)).HoldFor(transaction);
    }

    private bool HoldsForKey(Compare compare)
    {
        var key = compare.Range.From.Span;
        if (compare.Target == CompareTarget.Value)
            return keys.TryFind(key, keys.Revision, out var found) && CompareEvaluator.HoldsFor(compare, found);
        var live = keys.FindNewest(key);
        return live.Exists ? CompareEvaluator.HoldsFor(compare, live, default) : CompareEvaluator.HoldsForAbsent(compare);
    }
}
