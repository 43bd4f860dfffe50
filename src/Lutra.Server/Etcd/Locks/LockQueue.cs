using Lutra.Abstractions.Keys;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Locks;

/// <summary>
/// The queue in which locks and elections wait. Each waiter has a key under the queue's name, attached to its lease. The oldest key is
/// first; every other waiter watches only its predecessor, so that a release wakes one waiter.
/// </summary>
/// <remarks>
/// Calls with the same lease share a <see cref="LockEntry"/>. The order of arrival does not show which call is the repetition, so an
/// abandoned call that found the key gives the others time to claim the lock first.
/// </remarks>
internal sealed class LockQueue(EtcdCall call, ReadOnlyMemory<byte> name, long lease)
{
    /// <summary>The TTL of the lease for clients that bring none. Nobody renews it.</summary>
    private const long TtlSecondsDefault = 60;

    /// <summary>How long other calls have to claim the key of an abandoned one, once it is first.</summary>
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The waiter's key: the name, a slash, the lease in hexadecimal.</summary>
    public byte[] Key { get; } = [.. name.Span, (byte)'/', .. LockKeys.SuffixOf(lease)];

    public long Lease => lease;

    private RangeOperation OwnKey => new(KeyRange.Single(Key), KeysOnly: true);

    public static KeyRange RangeOf(ReadOnlyMemory<byte> name) => KeyRange.Prefix((byte[])[.. name.Span, (byte)'/']);

    public static async ValueTask<LockQueue> WithLeaseAsync(EtcdCall call, ReadOnlyMemory<byte> name, long lease)
    {
        if (lease == 0)
        {
            lease = (await call.Node.GrantLeaseAsync(TtlSecondsDefault, cancellationToken: call.Cancellation)).Lease;
            call.Load?.Leases.Add(lease);
        }

        return new LockQueue(call, name, lease);
    }

    /// <summary>Joins the queue, or takes over the place of an earlier call with the same lease.</summary>
    public async ValueTask<LockEntry> JoinAsync(ReadOnlyMemory<byte> value)
    {
        var entry = await LockEntry.JoinAsync(call.Node, RangeOf(name), new PutOperation(Key, value, lease), call.Cancellation);
        if (call.Cancellation.IsCancellationRequested)
            await LeaveAsync(entry);
        call.Cancellation.ThrowIfCancellationRequested();
        return entry;
    }

    /// <summary>Returns the key and revision of the first event, and keeps nothing else of it in memory.</summary>
    public static async ValueTask<(ReadOnlyMemory<byte> Key, Revision At)> NextChangeAsync(EtcdCall call, WatchOperation watch, CancellationToken stop)
    {
        await foreach (var batch in call.Node.WatchAsync(watch, stop))
        {
            if (batch.Events is [var change, ..])
                return (change.Current.Key.ToArray(), change.Current.ModRevision);
        }

        throw new GrpcException(EtcdErrors.Stopped);
    }

    /// <summary>
    /// Waits until <paramref name="entry"/> is first. A cancelled or refused waiter leaves the queue, so that it does not block the
    /// others. If this node fails the call, the key keeps its place for the client's retry on another node.
    /// </summary>
    /// <param name="expiredMessage">The error if the waiter's own lease expires meanwhile.</param>
    /// <returns>The revision at which it was first.</returns>
    public async ValueTask<Revision> WaitAsync(LockEntry entry, string expiredMessage)
    {
        call.ReleaseRequest();
        if (entry.IsFirst)
            return call.Node.Revision;
        try
        {
            await WaitUntilFirstAsync(entry, call.Cancellation);
            return await ClaimAsync(entry) ?? throw new GrpcException(GrpcStatusCode.Unknown, expiredMessage);
        }
        catch (Exception failure) when (!IsFailureOfNode(failure))
        {
            await LeaveAsync(entry);
            throw;
        }
    }

    private bool IsFailureOfNode(Exception failure) => call.Api.Stopping.IsCancellationRequested
        || failure is LutraException
        {
            Error: LutraError.Unavailable or LutraError.Overloaded or LutraError.Stopped or LutraError.OutcomeUnknown,
        };

    /// <summary>Makes this call the last writer of its key, so that no other call can remove it. Returns null if the key is gone.</summary>
    private async ValueTask<Revision?> ClaimAsync(LockEntry entry)
    {
        var found = await call.Node.RangeAsync(OwnKey, default, call.Cancellation);
        if (found.KeyValues is not [var own] || own.CreateRevision != entry.Revision)
            return null;
        if (own.ModRevision == entry.WrittenAt)
            return found.Revision;

        var exists = new Compare(OwnKey.Range, CompareTarget.CreateRevision, CompareResult.Equal, entry.Revision.Value);
        var claim = new TransactionOperation([exists], [new PutOperation(Key, default, lease, IgnoreValue: true)], []);
        var claimed = await call.Node.TransactAsync(claim, cancellationToken: call.Cancellation);
        return claimed.Succeeded ? claimed.Revision : null;
    }

    private async ValueTask LeaveAsync(LockEntry entry)
    {
        // Another call may hold the lock already, and a client that still waits for this call's error must not wait for its turn.
        if (entry.IsShared && (entry.IsFirst || !call.Cancellation.IsCancellationRequested))
            return;
        try
        {
            if (entry.IsShared)
                await WaitForOtherCallsAsync(entry);
            await call.Node.TransactAsync(entry.Removal, cancellationToken: CancellationToken.None);
        }
        catch (Exception failure) when (failure is LutraException or GrpcException)
        {
            // The key is deleted with its lease.
        }
    }

    /// <summary>Returns when the key changes, or has been first for <see cref="ClaimTimeout"/>.</summary>
    private async Task WaitForOtherCallsAsync(LockEntry entry)
    {
        call.ReleaseRequest();
        var found = await call.Node.RangeAsync(OwnKey, default, CancellationToken.None);
        if (found.KeyValues is not [var own] || own.ModRevision != entry.WrittenAt)
            return;
        using var stop = new CancellationTokenSource();
        Task[] waits = [WaitForChangeAsync(new WatchOperation(OwnKey.Range, found.Revision.Next), stop.Token), TimeOutAsync()];
        var first = await Task.WhenAny(waits);
        await stop.CancelAsync();
        await Task.WhenAll(waits).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;

        async Task TimeOutAsync()
        {
            await WaitUntilFirstAsync(entry, stop.Token);
            await Task.Delay(ClaimTimeout, stop.Token);
        }
    }

    private async Task WaitUntilFirstAsync(LockEntry entry, CancellationToken cancellationToken)
    {
        while (await PreviousAsync(entry, cancellationToken) is var (key, seenAt))
            await WaitForChangeAsync(new WatchOperation(KeyRange.Single(key), seenAt.Next, NoPuts: true), cancellationToken);
    }

    private async ValueTask<(ReadOnlyMemory<byte> Key, Revision SeenAt)?> PreviousAsync(
        LockEntry entry, CancellationToken cancellationToken)
    {
        var newest = new RangeOperation(
            RangeOf(name), Limit: 1, Sort: SortTarget.CreateRevision, Descending: true, KeysOnly: true, MaxCreateRevision: new Revision(entry.Revision.Value - 1));
        var found = await call.Node.RangeAsync(newest, default, cancellationToken);
        return found.KeyValues.IsEmpty ? null : (found.KeyValues[0].Key, found.Revision);
    }

    private async Task WaitForChangeAsync(WatchOperation watch, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, call.Api.Stopping);
        try
        {
            await NextChangeAsync(call, watch, stop.Token);
        }
        catch (LutraException compacted) when (compacted.Error == LutraError.Compacted)
        {
            // The caller looks again whether the key still exists.
        }
        catch (OperationCanceledException) when (call.Api.Stopping.IsCancellationRequested)
        {
            throw new GrpcException(EtcdErrors.Stopped);
        }
    }
}
