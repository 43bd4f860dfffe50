using System.Collections.Immutable;

namespace Lutra.Recipes.Transactions;

/// <summary>Writes more keys than a transaction has operations, as one revision or not at all, in Lutra and in etcd.</summary>
/// <remarks>
/// The limit on operations applies to each path through nested transactions, so a tree of them holds thousands. A nested compare
/// cannot stop its siblings, but an error can: if it is false, it reads a future revision, which fails the request before any write.
/// </remarks>
internal static class AtomicWrite
{
    // Four levels fit in the default limit.
    private const int Fanout = LutraLimits.TransactionOperationsMax / 4;

    /// <summary>True while the key has this revision; 0: while it does not exist.</summary>
    public static Compare IsAt(ReadOnlyMemory<byte> key, long modRevision) =>
        new(KeyRange.Single(key), CompareTarget.ModRevision, CompareResult.Equal, modRevision);

    /// <returns>The revision of the writes; null if a compare was false.</returns>
    public static Task<Revision?> TryAsync(
        ILutraClient store, ImmutableArray<Compare> compares, ImmutableArray<Operation> writes, CancellationToken cancellationToken) =>
        TryAsync(store, compares, writes, default, cancellationToken);

    /// <returns>The revision of the writes; null if a compare was false.</returns>
    public static async Task<Revision?> TryAsync(
        ILutraClient store, ImmutableArray<Compare> compares, ImmutableArray<Operation> writes, WriteOptions options,
        CancellationToken cancellationToken)
    {
        var transaction = Math.Max(compares.Length, writes.Length) <= LutraLimits.TransactionOperationsMax
            ? new TransactionOperation(compares, writes, [])
            : Nest([.. compares.Chunk(Fanout).Select(Require), .. writes]);
        try
        {
            var result = await store.TransactAsync(transaction, options, cancellationToken).ConfigureAwait(false);
            return result.Succeeded ? result.Revision : null;
        }
        catch (LutraException aborted) when (aborted.Error == LutraError.FutureRevision)
        {
            return null;
        }
    }

    private static TransactionOperation Require(Compare[] compares) =>
        new([.. compares], [], [RangeOperation.ProbeOf(compares[0].Range) with { Revision = new Revision(long.MaxValue) }]);

    private static TransactionOperation Nest(Operation[] operations) =>
        operations.Length <= Fanout ? new([], [.. operations], []) : Nest([.. operations.Chunk(Fanout).Select(Nest)]);
}
