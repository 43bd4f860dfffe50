using Lutra.Abstractions.Operations;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Leases;

/// <summary>The lease of a <c>PUT</c>: an existing one with <c>?lease=7</c>, or a new one with <c>?ttl=30</c>.</summary>
/// <param name="Number">0: none.</param>
/// <param name="GrantedAt">Set if this request granted it; it is revoked if the put is refused.</param>
internal readonly record struct PutLease(long Number, Revision? GrantedAt)
{
    // The most that a TimeSpan holds. The store refuses times that are far shorter.
    private const long SecondsMax = long.MaxValue / TimeSpan.TicksPerSecond;

    /// <summary>The value of <c>ttl</c>, or null if there is none.</summary>
    public static TimeSpan? TimeToLive(QueryParameters query)
    {
        if (!query.Has("ttl"))
            return null;
        if (query.Has("lease"))
            throw new RefusedException(Problem.Malformed("'ttl' grants a new lease, and 'lease' names an existing one. Specify only one."));
        var seconds = query.Number("ttl");
        return seconds >= 1
            ? TimeSpan.FromSeconds(Math.Min(seconds, SecondsMax))
            : throw new RefusedException(Problem.Malformed("'ttl' must be at least 1 second."));
    }

    /// <summary>Grants a new lease if needed. Call it after all other checks of the request.</summary>
    public static async ValueTask<PutLease> ReadAsync(RestCall call, QueryParameters query, WriteOptions options)
    {
        if (TimeToLive(query) is not { } timeToLive)
            return new(query.Number("lease"), GrantedAt: null);

        // A retry must name the same lease to count as the same request.
        var lease = call.Node.LeaseOf(options);
        try
        {
            var granted = await call.Node.GrantBoundLeaseAsync((long)timeToLive.TotalSeconds, lease, call.Aborted);
            return new(granted.Lease, granted.Revision);
        }
        catch (LutraException known) when (known.Error == LutraError.LeaseExists && lease != 0)
        {
            // This is a retry.
            return new(lease, GrantedAt: null);
        }
    }

    /// <summary>Revokes a new lease; for when the put was certainly not applied.</summary>
    public ValueTask TakeBackAsync(ILutraClient node) => GrantedAt is null ? default : ExpiringPut.RevokeAsync(node, Number);
}
