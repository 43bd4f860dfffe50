using System.Runtime.CompilerServices;

namespace Lutra;

/// <summary>Locks, elections and leases for programs that share a store.</summary>
public static class CoordinationExtensions
{
    extension(ILutraClient client)
    {
        /// <summary>Distributed locks by name.</summary>
        public LutraLocks Locks => new(client);

        /// <summary>Leader elections by name.</summary>
        public LutraElections Elections => new(client);

        /// <summary>Grants a lease and renews it until it is disposed.</summary>
        /// <inheritdoc cref="HeldLease.GrantAsync" path="/exception"/>
        public ValueTask<HeldLease> HoldLeaseAsync(HoldOptions? options = null, CancellationToken cancellationToken = default) =>
            HeldLease.GrantAsync(client, options, cancellationToken);
    }

    /// <inheritdoc cref="HeldLease.GrantAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<HeldLease> HoldLeaseAsync(this ILutraClient client, CancellationToken cancellationToken) =>
        HeldLease.GrantAsync(client, null, cancellationToken);

    /// <param name="timeToLive">How long the lease outlives this process.</param>
    /// <inheritdoc cref="HeldLease.GrantAsync"/>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<HeldLease> HoldLeaseAsync(
        this ILutraClient client, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        HeldLease.GrantAsync(client, new HoldOptions { TimeToLive = timeToLive }, cancellationToken);
}
