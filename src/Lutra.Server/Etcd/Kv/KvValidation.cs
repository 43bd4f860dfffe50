using System.Collections.Immutable;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Kv;

/// <summary>
/// etcd's checks before it accesses the store, in etcd's order, so that a request with several faults gets the same error. All throw <see
/// cref="GrpcException"/>.
/// </summary>
internal static class KvValidation
{
    /// <summary>Marks an invalid sort option.</summary>
    public const SortTarget NoSortTarget = (SortTarget)(-1);

    public static void Check(RangeOperation range)
    {
        if (range.Range.From.IsEmpty)
            throw new GrpcException(EtcdErrors.EmptyKey);
        if (range.Sort is < SortTarget.Key or > SortTarget.Value)
            throw new GrpcException(EtcdErrors.InvalidSortOption);
    }

    public static void Check(PutOperation put)
    {
        if (put.Key.IsEmpty)
            throw new GrpcException(EtcdErrors.EmptyKey);
        if (put.IgnoreValue && !put.Value.IsEmpty)
            throw new GrpcException(EtcdErrors.ValueProvided);
        if (put.IgnoreLease && put.Lease != 0)
            throw new GrpcException(EtcdErrors.LeaseProvided);
    }

    public static void Check(DeleteOperation delete)
    {
        if (delete.Range.From.IsEmpty)
            throw new GrpcException(EtcdErrors.EmptyKey);
    }

    /// <summary>Checks everything but duplicate keys, which the store finds.</summary>
    /// <param name="allowance">The maximum number of operations. A nested transaction gets what remains.</param>
    public static void Check(TransactionOperation transaction, int allowance)
    {
        var count = Math.Max(transaction.Compares.Length, Math.Max(transaction.Then.Length, transaction.Else.Length));
        if (count > allowance)
            throw new GrpcException(EtcdErrors.TooManyOperations);
        foreach (var compare in transaction.Compares)
        {
            if (compare.Range.From.IsEmpty)
                throw new GrpcException(EtcdErrors.EmptyKey);
        }

        CheckBranch(transaction.Then, allowance - count);
        CheckBranch(transaction.Else, allowance - count);
    }

    private static void CheckBranch(ImmutableArray<Operation> branch, int allowance)
    {
        foreach (var operation in branch)
        {
            switch (operation)
            {
                case RangeOperation range: Check(range); break;
                case PutOperation put: Check(put); break;
                case DeleteOperation delete: Check(delete); break;
                case TransactionOperation nested: Check(nested, allowance); break;
                default: throw new GrpcException(EtcdErrors.KeyNotFound);
            }
        }
    }
}
