using System.Runtime.CompilerServices;

namespace Lutra.Extensions.Tests.Support;

/// <summary>A client whose writing transactions and watches a test can hold up, fail or repeat.</summary>
internal sealed class ScriptedClient(ILutraClient store) : OlderClient(store)
{
    private int writes;

    /// <summary>Gets a transaction that writes, and a function that sends it.</summary>
    public Func<TransactionOperation, Func<Task<TransactionResult>>, Task<TransactionResult>> Write { get; set; } = (_, send) => send();

    /// <summary>Runs before a watch delivers a batch.</summary>
    public Func<WatchBatch, CancellationToken, Task> Deliver { get; set; } = (_, _) => Task.CompletedTask;

    public int Writes => Volatile.Read(ref writes);

    public static LutraException Failure(LutraError error) => new(error, "The test has failed this request.");

    public static bool Puts(TransactionOperation transaction, string part) =>
        transaction.Then.OfType<PutOperation>().Any(put => System.Text.Encoding.UTF8.GetString(put.Key.Span).Contains(part));

    public override async ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        if (transaction.Then.All(operation => operation is RangeOperation))
            return await SendAsync();
        Interlocked.Increment(ref writes);
        return await Write(transaction, SendAsync);

        Task<TransactionResult> SendAsync() => base.TransactAsync(transaction, options, cancellationToken).AsTask();
    }

    public override async IAsyncEnumerable<WatchBatch> WatchAsync(
        WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in base.WatchAsync(watch, cancellationToken))
        {
            await Deliver(batch, cancellationToken);
            yield return batch;
        }
    }
}
