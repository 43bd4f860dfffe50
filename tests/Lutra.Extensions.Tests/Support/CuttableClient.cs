using System.Runtime.CompilerServices;

namespace Lutra.Extensions.Tests.Support;

/// <summary>A client that a test cuts off from its store: reads and transactions fail, and watches break at their next batch.</summary>
internal sealed class CuttableClient(ILutraClient store) : OlderClient(store)
{
    private int watches;

    public bool IsCut { get; set; }

    /// <summary>Whether a watch has delivered a batch, which shows that the store has accepted it.</summary>
    public bool HasDelivered { get; private set; }

    public bool HasBrokenWatch { get; private set; }

    /// <summary>Takes the reads, transactions and watches from now on.</summary>
    public ILutraClient? Replacement { get; set; }

    /// <summary>How many watches were started.</summary>
    public int Watches => Volatile.Read(ref watches);

    /// <summary>Watches report no progress, as those of etcd.</summary>
    public bool LacksProgress { get; init; }

    public override ValueTask<RangeResult> RangeAsync(
        RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        IsCut
            ? ValueTask.FromException<RangeResult>(Unavailable())
            : Replacement?.RangeAsync(range, options, cancellationToken) ?? base.RangeAsync(range, options, cancellationToken);

    public override ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        IsCut
            ? ValueTask.FromException<TransactionResult>(Unavailable())
            : Replacement?.TransactAsync(transaction, options, cancellationToken)
                ?? base.TransactAsync(transaction, options, cancellationToken);

    public override async IAsyncEnumerable<WatchBatch> WatchAsync(
        WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref watches);
        watch = LacksProgress ? watch with { ProgressEvery = null } : watch;
        await foreach (var batch in Replacement?.WatchAsync(watch, cancellationToken) ?? base.WatchAsync(watch, cancellationToken))
        {
            if (IsCut)
            {
                HasBrokenWatch = true;
                throw Unavailable();
            }

            HasDelivered = true;
            yield return batch;
        }
    }

    private static LutraException Unavailable() => new(LutraError.Unavailable, "The test has cut this client off.");
}
