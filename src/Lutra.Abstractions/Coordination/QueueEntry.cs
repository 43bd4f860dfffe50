namespace Lutra;

/// <summary>
/// An entry in the <see cref="LockQueue"/> of a lock or an election. The entry with the lowest create revision holds the lock. Each other
/// entry watches only the one before it, so a release wakes one waiter.
/// </summary>
internal sealed class QueueEntry : IAsyncDisposable
{
    private readonly ILutraClient client;
    private readonly LockQueue queue;

    private QueueEntry(ILutraClient client, HeldLease lease, LockQueue queue)
    {
        this.client = client;
        this.queue = queue;
        Lease = lease;
        Key = queue.KeyOf(lease.Id);
    }

    public HeldLease Lease { get; }

    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>The revision that created the entry. Lower revisions come first.</summary>
    public Revision Revision { get; private set; }

    /// <summary>A transaction condition that is true while the entry exists.</summary>
    public Compare IsHeld => new(KeyRange.Single(Key), CompareTarget.CreateRevision, CompareResult.Equal, Revision.Value);

    /// <summary>Joins the end of the queue.</summary>
    public static async ValueTask<QueueEntry> TakeAsync(
        ILutraClient client, string name, ReadOnlyMemory<byte> value, HoldOptions? options, CancellationToken cancellationToken)
    {
        var queue = new LockQueue(client, name);
        var lease = await HeldLease.GrantAsync(client, options, cancellationToken).ConfigureAwait(false);
        var entry = new QueueEntry(client, lease, queue);
        try
        {
            await entry.EnterAsync(value, cancellationToken).ConfigureAwait(false);
            return entry;
        }
        catch
        {
            await entry.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Whether this entry is the first. With <paramref name="waits"/>, returns once it is. Throws if the entry is lost meanwhile.
    /// </summary>
    public async ValueTask<bool> IsFirstAsync(bool waits, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Lease.Lost);
        try
        {
            while (await BeforeAsync(either.Token).ConfigureAwait(false) is { } before)
            {
                if (!waits)
                    return false;
                await GoneAsync(before.Key, before.SeenAt, either.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (OperationCanceledException) when (Lease.Lost.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw Lost();
        }
    }

    public ValueTask DisposeAsync() => Lease.DisposeAsync();

    private static LutraException Lost() =>
        new(LutraError.LeaseNotFound, "The lease expired or was revoked while waiting for the lock or election.");

    // Idempotent: a repeat finds the entry of the first try. So it is safe to retry when the outcome is unknown.
    private async ValueTask EnterAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        var own = KeyRange.Single(Key);
        var enter = new TransactionOperation(
            [new Compare(own, CompareTarget.CreateRevision, CompareResult.Equal)], [new PutOperation(Key, value, Lease.Id)], [new RangeOperation(own, KeysOnly: true)]);
        while (true)
        {
            try
            {
                var result = await client.TransactAsync(enter, cancellationToken: cancellationToken).ConfigureAwait(false);
                Revision = result.Succeeded ? result.Revision : ((RangeResult)result.Results[0]).KeyValues[0].CreateRevision;
                return;
            }
            catch (LutraException unknown) when (unknown.Error == LutraError.OutcomeUnknown && !Lease.Lost.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    // The newest entry up to our own revision is our own, so one read of two keys usually finds both.
    private async ValueTask<(ReadOnlyMemory<byte> Key, Revision SeenAt)?> BeforeAsync(CancellationToken cancellationToken)
    {
        var isOwnFound = false;
        await foreach (var (entries, readAt) in queue.ReadAsync(newestFirst: true, Revision, keysOnly: true, cancellationToken).ConfigureAwait(false))
        {
            if (!isOwnFound && (entries is not [var own, ..] || !own.Key.Span.SequenceEqual(Key.Span)))
                throw Lost();
            if (entries.Length > (isOwnFound ? 0 : 1))
                return (entries[isOwnFound ? 0 : 1].Key, readAt);
            isOwnFound = true;
        }

        return null;
    }

    private async ValueTask GoneAsync(ReadOnlyMemory<byte> key, Revision seenAt, CancellationToken cancellationToken)
    {
        try
        {
            var watch = new WatchOperation(KeyRange.Single(key), seenAt.Next, NoPuts: true);
            await foreach (var batch in client.WatchAsync(watch, cancellationToken).ConfigureAwait(false))
            {
                if (!batch.Events.IsEmpty)
                    return;
            }
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            // The deletion was compacted: read again.
        }
    }
}
