using Lutra.Recipes.Transactions;

namespace Lutra.Server.Calls;

/// <summary>A call's key in the queue of a lock or an election.</summary>
/// <remarks>
/// Calls with the same lease share a key, and one may stall on its node while its client repeats it on another. So every call writes the
/// key when it joins, and an abandoned call removes the key only if it was the last to write it.
/// </remarks>
/// <param name="Revision">The revision at which it joined, which is the order of the queue.</param>
/// <param name="WrittenAt">The revision at which this call wrote the key; later if an earlier call created it.</param>
/// <param name="IsFirst">Whether it was the oldest key in the queue's range then.</param>
internal sealed record LockEntry(ReadOnlyMemory<byte> Key, Revision Revision, Revision WrittenAt, bool IsFirst)
{
    /// <summary>Another call created the key, and may still rely on it.</summary>
    public bool IsShared => WrittenAt != Revision;

    /// <summary>Deletes the key unless another call has written it since.</summary>
    public TransactionOperation Removal => new([AtomicWrite.IsAt(Key, WrittenAt.Value)], [new DeleteOperation(KeyRange.Single(Key))], []);

    /// <summary>Reads the oldest key.</summary>
    public static RangeOperation First(KeyRange queue) => new(queue, Limit: 1, Sort: SortTarget.CreateRevision, KeysOnly: true);

    /// <summary>Joins the queue, or takes over the place of an earlier call with the same lease.</summary>
    public static async ValueTask<LockEntry> JoinAsync(ILutraClient node, KeyRange queue, PutOperation put, CancellationToken cancellation)
    {
        // The outcome is awaited even if the call is cancelled, because a key that nobody waits for would block the queue.
        cancellation.ThrowIfCancellationRequested();
        var join = new TransactionOperation([], [new RangeOperation(KeyRange.Single(put.Key), KeysOnly: true), put, First(queue)], []);
        var result = await node.TransactAsync(join, cancellationToken: CancellationToken.None);
        var existing = ((RangeResult)result.Results[0]).KeyValues.SingleOrDefault();
        var isFirst = ((RangeResult)result.Results[2]).KeyValues[0].Key.Span.SequenceEqual(put.Key.Span);
        return new LockEntry(put.Key, existing?.CreateRevision ?? result.Revision, result.Revision, isFirst);
    }
}
