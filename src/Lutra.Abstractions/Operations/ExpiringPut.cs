using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Lutra.Abstractions.Operations;

/// <summary>A put with a time to live, made of a grant and a put, for stores that have no such call.</summary>
internal static class ExpiringPut
{
    /// <inheritdoc cref="ILutraClient.GrantLeaseAsync"/>
    public delegate ValueTask<GrantLeaseResult> Grant(long ttlSeconds, long lease, CancellationToken cancellationToken);

    public static ValueTask<PutResult> RunAsync(
        ILutraClient store, PutOperation put, TimeSpan timeToLive, WriteOptions options, CancellationToken cancellationToken) =>
        RunAsync(store, store.GrantLeaseAsync, LeaseOf(options), put, timeToLive, options, cancellationToken);

    /// <param name="known">The result of <see cref="LeaseOf"/>.</param>
    public static async ValueTask<PutResult> RunAsync(
        ILutraClient store, Grant grant, long known, PutOperation put, TimeSpan timeToLive, WriteOptions options,
        CancellationToken cancellationToken)
    {
        var seconds = SecondsOf(put, timeToLive);
        var granted = await GrantAsync(grant, seconds, known, cancellationToken).ConfigureAwait(false);
        var lease = granted?.Lease ?? known;
        try
        {
            var result = await store.PutAsync(put with { Lease = lease }, options, cancellationToken).ConfigureAwait(false);
            if (known != 0 && granted is not null && WasRepeated(granted.Revision, result))
                await RevokeAsync(store, lease).ConfigureAwait(false);
            return result with { Lease = lease };
        }
        catch (LutraException refused) when (granted is not null && LeavesLeaseUnused(refused.Error, options))
        {
            await RevokeAsync(store, lease).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Whether the lease of a put that failed with this error may be revoked. All attempts with one idempotency key share a lease, so
    /// another one may have attached its key meanwhile, unless the error applies to every attempt. The lease then expires by itself.
    /// </summary>
    public static bool LeavesLeaseUnused(LutraError error, WriteOptions options) => options.IdempotencyKey is null
        ? error != LutraError.OutcomeUnknown
        : error is LutraError.InvalidArgument or LutraError.TooLarge or LutraError.IdempotencyKeyReused or LutraError.Denied;

    /// <summary>Whether the put only returned the stored result of an earlier attempt, so that its new lease has no key.</summary>
    public static bool WasRepeated(Revision grantedAt, OperationResult put) => put.Revision <= grantedAt;

    /// <summary>The whole seconds of a time to live. Throws if the put cannot have one.</summary>
    public static long SecondsOf(PutOperation put, TimeSpan timeToLive)
    {
        var seconds = SecondsOf(timeToLive);
        if (put.Lease != 0 || put.IgnoreLease)
            throw new LutraException(LutraError.InvalidArgument, "A put with a time to live creates its own lease and must not specify another.");
        return seconds;
    }

    /// <summary>The whole seconds of a time to live. Throws unless it is positive.</summary>
    public static long SecondsOf(TimeSpan timeToLive) => timeToLive > TimeSpan.Zero
        ? (long)Math.Ceiling(timeToLive.TotalSeconds)
        : throw new LutraException(LutraError.InvalidArgument, $"The time to live is {timeToLive}, but must be positive.");

    /// <summary>A lease id of 52 bits. A repeated request names the same lease, and so counts as the same request.</summary>
    /// <param name="owner">Tells requests apart whose callers have chosen the same idempotency key.</param>
    /// <returns>0 without an idempotency key.</returns>
    public static long LeaseOf(WriteOptions options, ReadOnlySpan<byte> owner = default)
    {
        if (options.IdempotencyKey is not { } key)
            return 0;
        byte[] name = owner.IsEmpty ? Encoding.UTF8.GetBytes(key) : [.. Encoding.UTF8.GetBytes(key), 0xFF, .. owner];
        return 1 + (long)(BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(name)) >> 12);
    }

    /// <summary>Returns null if the lease exists: this is a repeated request.</summary>
    public static async ValueTask<GrantLeaseResult?> GrantAsync(Grant grant, long seconds, long lease, CancellationToken cancellationToken)
    {
        try
        {
            return await grant(seconds, lease, cancellationToken).ConfigureAwait(false);
        }
        catch (LutraException repeated) when (repeated.Error == LutraError.LeaseExists && lease != 0)
        {
            return null;
        }
        catch (LutraException unknown) when (unknown.Error == LutraError.OutcomeUnknown)
        {
            throw new LutraException(LutraError.Unavailable, $"The lease may or may not have been granted, so the key was not written: {unknown.Message}", unknown);
        }
    }

    public static async ValueTask RevokeAsync(ILutraClient store, long lease)
    {
        try
        {
            await store.RevokeLeaseAsync(lease).ConfigureAwait(false);
        }
        catch (LutraException)
        {
            // It expires by itself.
        }
    }
}
