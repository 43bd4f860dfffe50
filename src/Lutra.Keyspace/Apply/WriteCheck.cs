using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Checks on the state before a request that all of its operations can succeed; otherwise nothing is written. If several things are wrong,
/// it reports the same one as etcd, because clients see it.
/// </summary>
internal sealed class WriteCheck(KeyTable keys, TransactionPath path)
{
    // The puts of a transaction often share a lease.
    private long foundLease;

    /// <summary>Call it at the beginning of a walk.</summary>
    public Refusal? Check(Operation operation, long floor)
    {
        switch (operation)
        {
            // If both the lease and the key are missing, a single put is refused for its lease, and one in a transaction for its key.
            case PutOperation put:
                return CheckLease(put) ?? CheckKept(put);
            case RangeOperation range:
                return ReadableRevisions.Check(range.Revision.Value, keys.Revision, floor);
            case TransactionOperation transaction:
                if (CheckPuts(transaction) is { } refusal)
                    return refusal;
                path.Restart();
                return CheckReads(transaction, floor);
            default:
                return null;
        }
    }

    private Refusal? CheckLease(PutOperation put)
    {
        if (put.Lease != 0 && put.Lease != foundLease && !keys.HasLease(put.Lease))
            return new Refusal(LutraError.LeaseNotFound, $"Lease {put.Lease} does not exist or has expired.");
        foundLease = put.Lease;
        return null;
    }

    private Refusal? CheckKept(PutOperation put)
    {
        if (!(put.IgnoreValue || put.IgnoreLease) || keys.FindNewest(put.Key.Span).Exists)
            return null;
        KeyspaceCoverage.PutKeepsMissingKey.Hit();
        return new Refusal(LutraError.KeyNotFound, "The key does not exist, so the put cannot keep its value or lease.");
    }

    // All puts are checked before any read.
    private Refusal? CheckPuts(TransactionOperation transaction)
    {
        foreach (var operation in path.Branch(transaction, out _))
        {
            var refusal = operation switch
            {
                PutOperation put => CheckKept(put) ?? CheckLease(put),
                TransactionOperation nested => CheckPuts(nested),
                _ => null,
            };
            if (refusal is not null)
                return refusal;
        }

        return null;
    }

    private Refusal? CheckReads(TransactionOperation transaction, long floor)
    {
        foreach (var operation in path.Branch(transaction, out _))
        {
            var refusal = operation switch
            {
                RangeOperation range => ReadableRevisions.Check(range.Revision.Value, keys.Revision, floor),
                TransactionOperation nested => CheckReads(nested, floor),
                _ => null,
            };
            if (refusal is not null)
                return refusal;
        }

        return null;
    }
}
