using System.Collections.Immutable;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>Checks of operations that need no state: the same that etcd makes before it replicates a request.</summary>
internal static class OperationRules
{
    /// <summary>Null if the operation is valid.</summary>
    public static Refusal? Check(Operation operation) => Check(operation, KeyspaceLimits.OperationsMax);

    /// <summary>Null if the operation is valid under another limit for transactions.</summary>
    internal static Refusal? Check(Operation operation, int operationsMax) => Check(operation, operationsMax, used: 0, depth: 0);

    private static Refusal? Check(Operation operation, int operationsMax, int used, int depth) => operation switch
    {
        PutOperation put => CheckPut(put),
        DeleteOperation delete => CheckRange(delete.Range),
        RangeOperation range => CheckRange(range.Range) ?? CheckRead(range),
        TransactionOperation transaction => CheckTransaction(transaction, operationsMax, used, depth),
        _ => Invalid("An operation is null or has an unknown type."),
    };

    private static Refusal? CheckPut(PutOperation put)
    {
        if (CheckKey(put.Key.Length) is { } refusal)
            return refusal;
        if (put.IgnoreValue && !put.Value.IsEmpty)
            return Invalid("A put that keeps the current value must not specify a value.");
        return put.IgnoreLease && put.Lease != 0 ? Invalid("A put that keeps the current lease must not specify a lease.") : null;
    }

    private static Refusal? CheckRange(KeyRange range)
    {
        if (range.IsSingleKey)
            return CheckKey(range.From.Length);
        return CheckLength(range.From.Length) ?? CheckLength(range.End!.Value.Length);
    }

    private static Refusal? CheckRead(RangeOperation range)
    {
        if (range.Limit < 0)
            return Invalid($"The limit must not be negative, but is {range.Limit}.");
        if (range.Revision.Value < -1 || range.MinModRevision.Value < 0 || range.MaxModRevision.Value < 0
            || range.MinCreateRevision.Value < 0 || range.MaxCreateRevision.Value < 0)
            return Invalid("The revision must not be less than -1.");
        return range.Sort is < SortTarget.Key or > SortTarget.Value ? Invalid($"Sort target {(int)range.Sort} is unknown.") : null;
    }

    // Like etcd: a nested transaction may use only what its parents left of the limit.
    private static Refusal? CheckTransaction(TransactionOperation transaction, int operationsMax, int used, int depth)
    {
        if (transaction.Compares.IsDefault || transaction.Then.IsDefault || transaction.Else.IsDefault)
            return Invalid("The compare, success and failure lists of a transaction must not be null.");
        var count = Math.Max(transaction.Compares.Length, Math.Max(transaction.Then.Length, transaction.Else.Length));
        if (count > operationsMax - used)
        {
            return new Refusal(
                LutraError.TooLarge,
                $"A transaction has {count} compares or operations in one branch, but only {operationsMax - used} are allowed there; "
                + $"the limit is {operationsMax}, including nested transactions.");
        }

        if (depth >= KeyspaceLimits.TransactionDepthMax)
            return new Refusal(LutraError.TooLarge, $"Transactions can be nested at most {KeyspaceLimits.TransactionDepthMax} deep.");
        foreach (var compare in transaction.Compares)
        {
            if (CheckCompare(compare) is { } refusal)
                return refusal;
        }

        return CheckBranch(transaction.Then, operationsMax, used + count, depth)
            ?? CheckBranch(transaction.Else, operationsMax, used + count, depth)
            ?? (depth == 0 ? WrittenKeys.Check(transaction) : null);
    }

    private static Refusal? CheckBranch(ImmutableArray<Operation> operations, int operationsMax, int used, int depth)
    {
        foreach (var operation in operations)
        {
            if (Check(operation, operationsMax, used, depth + 1) is { } refusal)
                return refusal;
        }

        return null;
    }

    private static Refusal? CheckCompare(Compare? compare)
    {
        if (compare is null)
            return Invalid("A compare is null.");
        if (compare.Target is < CompareTarget.Version or > CompareTarget.Lease
            || compare.Result is < CompareResult.Equal or > CompareResult.NotEqual)
            return Invalid($"Unknown compare target {(int)compare.Target} or operator {(int)compare.Result}.");
        return CheckRange(compare.Range);
    }

    private static Refusal? CheckKey(int lengthBytes) =>
        lengthBytes == 0 ? Invalid("The key must not be empty.") : CheckLength(lengthBytes);

    private static Refusal? CheckLength(int lengthBytes) => lengthBytes <= KeyspaceLimits.KeyBytesMax
        ? null
        : new Refusal(LutraError.TooLarge, $"A key has {lengthBytes} bytes; the limit is {KeyspaceLimits.KeyBytesMax}.");

    private static Refusal Invalid(string message) => new(LutraError.InvalidArgument, message);
}
