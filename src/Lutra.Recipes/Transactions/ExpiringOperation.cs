using System.Collections.Immutable;
using System.Text;
using Lutra.Abstractions.Operations;

namespace Lutra.Recipes.Transactions;

/// <summary>
/// A put with a time to live in a <see cref="Transaction"/>. Stores have no such operation, so the transaction first grants a lease for
/// each time to live, and afterwards revokes those of the branches that did not run.
/// </summary>
internal sealed record ExpiringOperation(PutOperation Put, long TtlSeconds) : Operation
{
    public static ExpiringOperation Of(PutOperation put, TimeSpan timeToLive) => new(put, ExpiringPut.SecondsOf(put, timeToLive));

    public static ValueTask<TransactionResult> TransactAsync(
        ILutraClient store, TransactionOperation transaction, WriteOptions options, CancellationToken cancellationToken) =>
        PutsOf(transaction).Any()
            ? TransactWithLeasesAsync(store, transaction, options, cancellationToken)
            : store.TransactAsync(transaction, options, cancellationToken);

    public override string ToString() => $"{Put} for {TtlSeconds} s, which only Transaction.RunAsync can send";

    private static async ValueTask<TransactionResult> TransactWithLeasesAsync(
        ILutraClient store, TransactionOperation transaction, WriteOptions options, CancellationToken cancellationToken)
    {
        var (leases, own) = (new Dictionary<long, long>(), new List<long>());
        try
        {
            foreach (var puts in PutsOf(transaction).GroupBy(each => each.TtlSeconds))
            {
                // Other users may choose the same idempotency key, and a client does not always know its own user.
                var (seconds, put) = (puts.Key, puts.First().Put);
                var known = ExpiringPut.LeaseOf(options, [.. Encoding.UTF8.GetBytes($"{seconds}/"), .. put.Key.Span, 0, .. put.Value.Span]);
                var granted = await ExpiringPut.GrantAsync(store.GrantLeaseAsync, seconds, known, cancellationToken).ConfigureAwait(false);
                leases[seconds] = granted?.Lease ?? known;
                if (granted is not null)
                    own.Add(seconds);
            }

            var result = await store.TransactAsync(WithLeases(transaction, leases), options, cancellationToken).ConfigureAwait(false);
            await RevokeExceptAsync(PutsOf(transaction, result).Select(each => each.TtlSeconds)).ConfigureAwait(false);
            return result;
        }
        catch (LutraException refused) when (options.IdempotencyKey is null && refused.CertainlyNotDone)
        {
            await RevokeExceptAsync([]).ConfigureAwait(false);
            throw;
        }

        async Task RevokeExceptAsync(IEnumerable<long> used)
        {
            foreach (var seconds in own.Except(used))
                await ExpiringPut.RevokeAsync(store, leases[seconds]).ConfigureAwait(false);
        }
    }

    /// <param name="result">If given, only the branches that ran count.</param>
    private static IEnumerable<ExpiringOperation> PutsOf(Operation operation, OperationResult? result = null) => (operation, result) switch
    {
        (ExpiringOperation expiring, _) => [expiring],
        (TransactionOperation nested, TransactionResult ran) =>
            (ran.Succeeded ? nested.Then : nested.Else).Zip(ran.Results, PutsOf).SelectMany(puts => puts),
        (TransactionOperation nested, _) => nested.Then.Concat(nested.Else).SelectMany(inner => PutsOf(inner)),
        _ => [],
    };

    private static TransactionOperation WithLeases(TransactionOperation transaction, Dictionary<long, long> leases)
    {
        return transaction with { Then = Resolve(transaction.Then), Else = Resolve(transaction.Else) };

        ImmutableArray<Operation> Resolve(ImmutableArray<Operation> branch) => ImmutableArray.CreateRange(branch, each => each switch
        {
            ExpiringOperation expiring => expiring.Put with { Lease = leases[expiring.TtlSeconds] },
            TransactionOperation nested => WithLeases(nested, leases),
            _ => each,
        });
    }
}
