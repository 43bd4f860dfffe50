using Lutra.Recipes.Failures;

namespace Lutra.Recipes.Locks;

/// <summary>
/// An entry in the <see cref="LockQueue"/> of a lock or an election. The entry with the lowest create revision holds the lock. Each other
/// entry watches only the one before it, so a release wakes one waiter.
/// </summary>
internal sealed class QueueEntry : IAsyncDisposable
{
    // Most locks are released sooner, and then cost no watch.
    private static readonly TimeSpan WatchDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan WatchRetryDelay = TimeSpan.FromSeconds(1);

    private readonly ILutraClient client;
    private readonly LockQueue queue;
    private readonly Operation removal;

    private QueueEntry(ILutraClient client, HeldLease lease, LockQueue queue, Operation? removal = null)
    {
        this.client = client;
        this.queue = queue;
        Lease = lease;
        Key = queue.KeyOf(lease.Id);
        this.removal = removal ?? new DeleteOperation(KeyRange.Single(Key));
    }

    public HeldLease Lease { get; }

    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>The revision that created the entry. Lower revisions come first.</summary>
    public Revision Revision { get; private set; }

    /// <inheritdoc cref="HoldOptions.Attempts"/>
    public Attempts? Attempts { get; private init; }

    /// <summary>A transaction condition that is true while the entry exists.</summary>
    public Compare IsHeld => CreatedAt(KeyRange.Single(Key), Revision);

    /// <summary>Joins the end of the queue.</summary>
    public static async ValueTask<QueueEntry> TakeAsync(
        ILutraClient client, string name, ReadOnlyMemory<byte> value, HoldOptions? options, CancellationToken cancellationToken)
    {
        var queue = new LockQueue(client, name);
        var lease = await HeldLease.GrantAsync(client, options, cancellationToken).ConfigureAwait(false);
        var entry = new QueueEntry(client, lease, queue) { Attempts = options?.Attempts };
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

    /// <summary>Joins the queue and waits to be the first. Returns null, and leaves the queue, if the time runs out.</summary>
    public static async ValueTask<QueueEntry?> TryAcquireAsync(
        ILutraClient client, string name, ReadOnlyMemory<byte> value, HoldOptions? options, CancellationToken timedOut,
        CancellationToken cancellationToken)
    {
        var entry = await TakeAsync(client, name, value, options, cancellationToken).ConfigureAwait(false);
        var isOurs = false;
        try
        {
            isOurs = await entry.TryHoldAsync(timedOut, cancellationToken).ConfigureAwait(false);
            return isOurs ? entry : null;
        }
        finally
        {
            if (!isOurs)
                await entry.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>An entry whose key the caller has written.</summary>
    /// <param name="removal">Takes it out of the queue when its time has run out.</param>
    public static QueueEntry Adopt(ILutraClient client, HeldLease lease, LockQueue queue, Revision createdAt, Operation removal) =>
        new(client, lease, queue, removal) { Revision = createdAt };

    /// <summary>Waits until this entry is the first, and from then on watches its key. Throws if the entry is lost meanwhile.</summary>
    /// <param name="timedOut">Ends only the wait for other entries, so a free lock is acquired however short the timeout is.</param>
    public async ValueTask<bool> TryHoldAsync(CancellationToken timedOut, CancellationToken cancellationToken)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Lease.Lost);
        try
        {
            var isFirst = await WaitAsync(timedOut, reading.Token).ConfigureAwait(false)
                || !await WithdrawAsync(reading.Token).ConfigureAwait(false);
            if (!isFirst)
                return false;
            Attempts?.Succeeded();
            _ = WatchOwnKeyAsync();
            return true;
        }
        catch (OperationCanceledException) when (reading.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Lost();
        }
    }

    public ValueTask DisposeAsync() => Lease.DisposeAsync();

    private static Compare CreatedAt(KeyRange keys, Revision revision) =>
        new(keys, CompareTarget.CreateRevision, CompareResult.Equal, revision.Value);

    private LutraException Lost() => new(
        LutraError.LeaseNotFound,
        $"The lease expired or was revoked while waiting for the lock or election. {Lease.RenewalFault}".TrimEnd());

    // Returns false if the time ran out behind another entry.
    private async ValueTask<bool> WaitAsync(CancellationToken timedOut, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timedOut);
        try
        {
            while (await BeforeAsync(cancellationToken).ConfigureAwait(false) is { } before)
            {
                if (timedOut.IsCancellationRequested)
                    return false;
                var deletions = new WatchOperation(KeyRange.Single(before.Key), before.SeenAt.Next, NoPuts: true) { Attempts = Attempts };
                await queue.WaitForChangeAsync(deletions, static _ => true, waiting.Token).ConfigureAwait(false);
            }

            return true;
        }
        catch (OperationCanceledException) when (timedOut.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    // Leaves only while another entry is the first, and returns false if this one is. If the first could give up too, callers would
    // refuse a free lock because of each other.
    private async ValueTask<bool> WithdrawAsync(CancellationToken cancellationToken)
    {
        try
        {
            while ((await queue.FirstAsync(keysOnly: true, cancellationToken).ConfigureAwait(false)).Holder is { } holder)
            {
                if (holder.Key.Span.SequenceEqual(Key.Span) && holder.CreateRevision == Revision)
                    return false;
                var leave = new TransactionOperation([CreatedAt(KeyRange.Single(holder.Key), holder.CreateRevision)], [removal], []);
                if ((await client.TransactAsync(leave, cancellationToken: cancellationToken).ConfigureAwait(false)).Succeeded)
                    break;
            }
        }
        catch (LutraException)
        {
            // The time is up, and the entry ends with its lease.
        }

        return true;
    }

    // The lease outlives a key that somebody deletes or overwrites, but the next entry gets the lock.
    private async Task WatchOwnKeyAsync()
    {
        await Task.Delay(WatchDelay, Lease.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!Lease.Lost.IsCancellationRequested)
        {
            try
            {
                await foreach (var batch in client.ListAndWatchAsync(KeyRange.Single(Key), Lease.Lost).ConfigureAwait(false))
                {
                    if (batch.Events.IsEmpty || batch.Events.Any(change => change.IsDelete || change.Current.Lease != Lease.Id || change.Current.CreateRevision != Revision))
                        Lease.Lose();
                }
            }
            catch (Exception)
            {
                // If the store stays unusable, the renewals fail too and end this loop.
                await Task.Delay(WatchRetryDelay, Lease.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    // Idempotent: a repeat finds the entry of the first try. So it is safe to retry when the outcome is unknown.
    private async ValueTask EnterAsync(ReadOnlyMemory<byte> value, CancellationToken cancellationToken)
    {
        var own = KeyRange.Single(Key);
        var put = new PutOperation(Key, value, Lease.Id);
        var enter = new TransactionOperation([CreatedAt(own, Revision.None)], [put], [new RangeOperation(own, KeysOnly: true)])
        {
            Subject = queue.Range,
        };
        while (true)
        {
            try
            {
                var result = await client.TransactAsync(enter, cancellationToken: cancellationToken).ConfigureAwait(false);
                Revision = result.Results is [RangeResult earlier] ? earlier.KeyValues[0].CreateRevision : result.Revision;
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
}
