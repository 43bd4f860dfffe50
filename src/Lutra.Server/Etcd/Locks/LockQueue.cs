using System.Globalization;
using System.Text;
using Lutra.Protocol;
using Lutra.Server.Etcd.Grpc;

namespace Lutra.Server.Etcd.Locks;

/// <summary>
/// The queue in which locks and elections wait. Each waiter has a key under the queue's name, attached to its lease. The oldest key is
/// first; every other waiter watches only its predecessor, so that a release wakes one waiter.
/// </summary>
/// <remarks>
/// Calls with the same lease share a key, and one may stall on its node while its client repeats it on another. So every call writes the
/// key when it joins, and an abandoned call removes the key only if it was the last to write it. The order of arrival does not show which
/// call is the repetition, so a call that found the key also gives the others time to claim the lock first.
/// </remarks>
internal sealed class LockQueue(EtcdCall call, ReadOnlyMemory<byte> name, long lease)
{
    /// <summary>The TTL of the lease for clients that bring none. Nobody renews it.</summary>
    private const long TtlSecondsDefault = 60;

    /// <summary>How long other calls have to claim the key of an abandoned one, once it is first.</summary>
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The waiter's key: the name, a slash, the lease in hexadecimal.</summary>
    public byte[] Key { get; } = [.. name.Span, (byte)'/', .. Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture))];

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
    public async ValueTask<Entry> JoinAsync(ReadOnlyMemory<byte> value)
    {
        // The outcome is awaited even if the call is cancelled, because a key that nobody waits for would block the queue.
        call.Cancellation.ThrowIfCancellationRequested();
        var join = new TransactionOperation([], [OwnKey, new PutOperation(Key, value, lease), First(RangeOf(name))], []);
        var result = await call.Node.TransactAsync(join, cancellationToken: CancellationToken.None);
        var existing = ((RangeResult)result.Results[0]).KeyValues.SingleOrDefault();
        var isFirst = ((RangeResult)result.Results[2]).KeyValues[0].Key.Span.SequenceEqual(Key);
        var entry = new Entry(existing?.CreateRevision ?? result.Revision, result.Revision, isFirst);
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
    public async ValueTask<Revision> WaitAsync(Entry entry, string expiredMessage)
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

    /// <summary>Reads the oldest key.</summary>
    public static RangeOperation First(KeyRange queue) => new(queue, Limit: 1, Sort: SortTarget.CreateRevision, KeysOnly: true);

    private bool IsFailureOfNode(Exception failure) => call.Api.Stopping.IsCancellationRequested
        || failure is LutraException
        {
            Error: LutraError.Unavailable or LutraError.Overloaded or LutraError.Stopped or LutraError.OutcomeUnknown,
        };

    /// <summary>Makes this call the last writer of its key, so that no other call can remove it. Returns null if the key is gone.</summary>
    private async ValueTask<Revision?> ClaimAsync(Entry entry)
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

    private async ValueTask LeaveAsync(Entry entry)
    {
        // Another call may hold the lock already, and a client that still waits for this call's error must not wait for its turn.
        if (entry.IsShared && (entry.IsFirst || !call.Cancellation.IsCancellationRequested))
            return;
        var wroteLast = new Compare(OwnKey.Range, CompareTarget.ModRevision, CompareResult.Equal, entry.WrittenAt.Value);
        try
        {
            if (entry.IsShared)
                await WaitForOtherCallsAsync(entry);
            var leave = new TransactionOperation([wroteLast], [new DeleteOperation(OwnKey.Range)], []);
            await call.Node.TransactAsync(leave, cancellationToken: CancellationToken.None);
        }
        catch (Exception failure) when (failure is LutraException or GrpcException)
        {
            // The key is deleted with its lease.
        }
    }

    /// <summary>Returns when the key changes, or has been first for <see cref="ClaimTimeout"/>.</summary>
    private async Task WaitForOtherCallsAsync(Entry entry)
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

    private async Task WaitUntilFirstAsync(Entry entry, CancellationToken cancellationToken)
    {
        while (await PreviousAsync(entry, cancellationToken) is var (key, seenAt))
            await WaitForChangeAsync(new WatchOperation(KeyRange.Single(key), seenAt.Next, NoPuts: true), cancellationToken);
    }

    private async ValueTask<(ReadOnlyMemory<byte> Key, Revision SeenAt)?> PreviousAsync(Entry entry, CancellationToken cancellationToken)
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

    /// <param name="Revision">The revision at which it joined, which is the order of the queue.</param>
    /// <param name="WrittenAt">The revision at which this call wrote the key; later if an earlier call created it.</param>
    internal sealed record Entry(Revision Revision, Revision WrittenAt, bool IsFirst)
    {
        /// <summary>Another call created the key, and may still rely on it.</summary>
        public bool IsShared => WrittenAt != Revision;
    }
}
