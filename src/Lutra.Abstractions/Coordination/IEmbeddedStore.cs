namespace Lutra;

/// <summary>
/// A store inside this process. After a crash it revokes the leases that the process held, instead of letting them expire.
/// </summary>
internal interface IEmbeddedStore
{
    /// <summary>Cancelled before another process can take this one's place, and so revoke its leases.</summary>
    CancellationToken Ending { get; }

    ValueTask<GrantLeaseResult> GrantHeldLeaseAsync(long ttlSeconds, CancellationToken cancellationToken);
}
