using Lutra.Recipes.Locks;
using Lutra.Server.Calls;
using Lutra.Server.Rest.Leases;

namespace Lutra.Server.Rest.Locks;

/// <summary>One request for a lock. The node renews its lease while it waits, and the client from then on.</summary>
/// <remarks>
/// Attempts with the same idempotency key share a lease and a <see cref="LockEntry"/>, so none may take away a lock that another has
/// returned. They never revoke the lease, which is bound to the key and ends with it. They remove the key only while somebody else holds
/// the lock, or if no other attempt has joined. Otherwise it expires once nobody renews it.
/// </remarks>
internal sealed class LockAttempt(RestCall call, string name, byte[] value, HoldOptions hold)
{
    // The lease of all attempts; null without an idempotency key.
    private readonly long? sharedLease = call.Repeatable($"lock {name}")?.Lease;

    public LockQueue Queue { get; } = new(call.Node, name);

    /// <summary>Whether an earlier attempt holds the lock or waits for it.</summary>
    public async Task<bool> HasEntryAsync(CancellationToken ended) => sharedLease is { } lease
        && (await call.Node.RangeAsync(new(KeyRange.Single(Queue.KeyOf(lease)), CountOnly: true), default, ended)).Count > 0;

    /// <returns>Null if somebody else held the lock at the end of the wait.</returns>
    public async Task<Held?> TryAcquireAsync(TimeSpan wait, CancellationToken ended)
    {
        using var timer = new CancellationTokenSource(wait);
        if (sharedLease is not { } lease)
            return await TryAloneAsync(timer.Token, ended);
        while (true)
        {
            try
            {
                return await TrySharedAsync(lease, timer.Token, ended);
            }
            catch (LutraException lost) when (lost.Error == LutraError.LeaseNotFound)
            {
                // Another attempt has given up the entry, or it has expired. This one joins the queue again.
            }
        }
    }

    private async Task<Held?> TryAloneAsync(CancellationToken timedOut, CancellationToken ended)
    {
        var entry = await QueueEntry.TakeAsync(call.Node, name, value, hold, ended);
        Held? held = null;
        try
        {
            held = await TryHoldAsync(entry, timedOut, ended);
            return held;
        }
        finally
        {
            entry.Lease.Lose();
            if (held is null)
                await entry.DisposeAsync();
        }
    }

    private async Task<Held?> TrySharedAsync(long id, CancellationToken timedOut, CancellationToken ended)
    {
        var askedAt = hold.Time.GetTimestamp();
        var granted = await LeaseRetries.GrantAsync(call, call.Node.GrantBoundLeaseAsync, hold.TtlSeconds, id, ended);
        var entry = await LockEntry.JoinAsync(call.Node, Queue.Range, new PutOperation(Queue.KeyOf(id), value, id), ended);
        var lease = new HeldLease(call.Node, granted, hold, askedAt);
        try
        {
            return await TryHoldAsync(QueueEntry.Adopt(call.Node, lease, Queue, entry.Revision, entry.Removal), timedOut, ended);
        }
        catch (OperationCanceledException) when (call.Aborted.IsCancellationRequested && !entry.IsShared)
        {
            // The client has left. If this node fails the request instead, the entry keeps its place for the next attempt.
            await call.Node.TransactAsync(entry.Removal, default, CancellationToken.None);
            throw;
        }
        finally
        {
            lease.Lose();
        }
    }

    private async Task<Held?> TryHoldAsync(QueueEntry entry, CancellationToken timedOut, CancellationToken ended)
    {
        call.Count().Leases.Add(entry.Lease.Id);
        if (!await entry.TryHoldAsync(timedOut, ended))
            return null;

        // The client gets the whole time to live, however long it waited.
        return new Held(entry.Key, entry.Revision, await call.Node.KeepAliveAsync(entry.Lease.Id, ended));
    }

    internal sealed record Held(ReadOnlyMemory<byte> Key, Revision FencingToken, LeaseStatus Lease);
}
