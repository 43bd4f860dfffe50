using System.Collections.Immutable;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// The keys that a branch of a transaction may write. On one path no key may be put twice, or put and deleted, so that a key has one
/// version per revision. Deletes may overlap. A nested transaction counts as part of its parent, but its own two branches may write the
/// same key. Like etcd, except that etcd misses a put in one nested transaction and a delete in a later one.
/// </summary>
internal sealed class WrittenKeys
{
    private readonly SortedSet<ReadOnlyMemory<byte>> puts = new(KeyOrder.Instance);
    private readonly KeyIntervals deletes = new();

    public static Refusal? Check(TransactionOperation transaction) =>
        Collect(transaction.Then) is null || Collect(transaction.Else) is null
            ? new Refusal(LutraError.InvalidArgument, "A transaction writes a key twice in one branch.")
            : null;

    /// <summary>Null if a key is written twice.</summary>
    private static WrittenKeys? Collect(ImmutableArray<Operation> branch)
    {
        var written = new WrittenKeys();
        foreach (var operation in branch)
        {
            var fits = operation switch
            {
                PutOperation put => written.TryPut(put.Key),
                DeleteOperation delete => written.TryDelete(delete.Range),
                TransactionOperation nested => written.TryNest(nested),
                _ => true,
            };
            if (!fits)
                return null;
        }

        return written;
    }

    private bool TryPut(ReadOnlyMemory<byte> key) => !deletes.Contains(key) && puts.Add(key);

    private bool TryDelete(KeyRange range)
    {
        if (PutsIn(range))
            return false;
        deletes.Add(range);
        return true;
    }

    private bool TryNest(TransactionOperation nested)
    {
        if (Collect(nested.Then) is not { } then || Collect(nested.Else) is not { } otherwise)
            return false;
        then.puts.UnionWith(otherwise.puts);
        foreach (var range in otherwise.deletes.Ranges)
            then.deletes.Add(range);

        // Compared only with its siblings: its own puts and deletes may belong to different branches.
        foreach (var key in then.puts)
        {
            if (puts.Contains(key) || deletes.Contains(key))
                return false;
        }

        foreach (var range in then.deletes.Ranges)
        {
            if (PutsIn(range))
                return false;
        }

        puts.UnionWith(then.puts);
        foreach (var range in then.deletes.Ranges)
            deletes.Add(range);
        return true;
    }

    private bool PutsIn(KeyRange range)
    {
        if (range.IsSingleKey)
            return puts.Contains(range.From);
        if (puts.Count == 0 || KeyOrder.Instance.Compare(range.From, puts.Max) > 0)
            return false;
        foreach (var key in puts.GetViewBetween(range.From, puts.Max))
            return range.Contains(key.Span);
        return false;
    }
}
