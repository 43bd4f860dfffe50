using Lutra.Abstractions.Operations;
using Lutra.Protocol.Json;
using Lutra.Protocol.Leases;

namespace Lutra.Server.Rest.Leases;

/// <summary>Makes grants and revocations safe to repeat. The store takes no idempotency key with them.</summary>
internal static class LeaseRetries
{
    // The lease may end between a refused grant and the renewal.
    private const int GrantsMax = 3;

    /// <summary>Grants the lease, or renews it if an earlier attempt has. Either way the caller gets the whole time to live.</summary>
    public static async ValueTask<GrantLeaseResult> GrantAsync(
        RestCall call, ExpiringPut.Grant grant, long ttlSeconds, long lease, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < GrantsMax; attempt++)
        {
            try
            {
                return await grant(ttlSeconds, lease, cancellationToken);
            }
            catch (LutraException repeated) when (repeated.Error == LutraError.LeaseExists)
            {
                if (await TryRenewAsync(call, lease, cancellationToken) is { } renewed)
                    return new GrantLeaseResult(await RevisionAsync(call), lease, renewed.GrantedTtlSeconds);
            }
        }

        throw new LutraException(LutraError.Unavailable, "The lease of an earlier attempt is expiring. Try again.");
    }

    /// <summary>Revokes the lease and responds. With an idempotency key, the lease may have ended since the first attempt.</summary>
    /// <param name="check">Throws <see cref="LutraError.LeaseNotFound"/> if the lease must not be revoked.</param>
    public static async Task RevokeAsync(RestCall call, long lease, Func<Task>? check = null)
    {
        var request = call.Repeatable($"revoke {lease:x}");
        Revision revision;
        try
        {
            if (check is not null)
                await check();
            if (request is not null)
            {
                await call.Node.LeaseAsync(lease, withKeys: false, call.Aborted);
                await request.FirstFindingAsync(true, call.Aborted);
            }

            revision = (await call.Node.RevokeLeaseAsync(lease, call.Aborted)).Revision;
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound && request is not null)
        {
            var hasExisted = await request.FirstFindingAsync(false, call.Aborted);
            if (!hasExisted)
                throw;
            revision = await RevisionAsync(call);
        }

        call.SetRevision(revision);
        call.Reply(new RevokeReply(revision.Value), LutraJson.Lenient.RevokeReply);
    }

    private static async ValueTask<LeaseStatus?> TryRenewAsync(RestCall call, long lease, CancellationToken cancellationToken)
    {
        try
        {
            return await call.Node.KeepAliveAsync(lease, cancellationToken);
        }
        catch (LutraException ended) when (ended.Error == LutraError.LeaseNotFound)
        {
            return null;
        }
    }

    private static async ValueTask<Revision> RevisionAsync(RestCall call) =>
        (await call.Node.TransactAsync(new([], [], []), default, call.Aborted)).Revision;
}
