namespace Lutra.Recipes.Stores;

/// <summary>
/// A store inside this process. After a crash it revokes the leases that the process held, instead of letting them expire.
/// </summary>
internal interface IEmbeddedStore
{
    /// <summary>Cancelled before another process can take this one's place, and so revoke its leases.</summary>
    CancellationToken Ending { get; }

    /// <summary>It has data, and has known no leader for longer than an election takes.</summary>
    bool IsCutOff { get; }

    /// <summary>The quota or the size of the disk, whichever is less; null without either.</summary>
    long? CapacityBytes { get; }

    /// <summary>Under a test's clock, the lease may have <see cref="HeldLease.EndlessTtlSeconds"/> instead of what was asked for.</summary>
    ValueTask<GrantLeaseResult> GrantHeldLeaseAsync(HoldOptions options, CancellationToken cancellationToken);
}
