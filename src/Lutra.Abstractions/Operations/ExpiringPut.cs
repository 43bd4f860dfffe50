using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Lutra;

/// <summary>A put with a time to live, made of a grant and a put, for stores that have no such call.</summary>
internal static class ExpiringPut
{
    public static async ValueTask<PutResult> RunAsync(
        ILutraClient store, PutOperation put, TimeSpan timeToLive, WriteOptions options, CancellationToken cancellationToken)
    {
        var seconds = SecondsOf(put, timeToLive);
        var known = options.IdempotencyKey is { } key ? LeaseOf(key) : 0;
        var lease = await GrantAsync(store, seconds, known, cancellationToken).ConfigureAwait(false);
        try
        {
            var result = await store.PutAsync(put with { Lease = lease ?? known }, options, cancellationToken).ConfigureAwait(false);
            return result with { Lease = lease ?? known };
        }
        catch (LutraException refused) when (refused.CertainlyNotDone && lease is { } unused)
        {
            await RevokeAsync(store, unused).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The whole seconds of a time to live. Throws if the put cannot have one.</summary>
    public static long SecondsOf(PutOperation put, TimeSpan timeToLive)
    {
        if (timeToLive <= TimeSpan.Zero)
            throw new LutraException(LutraError.InvalidArgument, $"The time to live is {timeToLive}, but must be positive.");
        if (put.Lease != 0 || put.IgnoreLease)
            throw new LutraException(LutraError.InvalidArgument, "A put with a time to live creates its own lease and must not specify another.");
        return (long)Math.Ceiling(timeToLive.TotalSeconds);
    }

    /// <summary>A lease id of 52 bits. A repeated request names the same lease, and so counts as the same request.</summary>
    public static long LeaseOf(string idempotencyKey) =>
        1 + (long)(BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(idempotencyKey))) >> 12);

    // Returns null if the lease exists: this is a repeated request.
    private static async ValueTask<long?> GrantAsync(ILutraClient store, long seconds, long lease, CancellationToken cancellationToken)
    {
        try
        {
            return (await store.GrantLeaseAsync(seconds, lease, cancellationToken).ConfigureAwait(false)).Lease;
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

    private static async ValueTask RevokeAsync(ILutraClient store, long lease)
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
