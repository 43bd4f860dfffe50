namespace Lutra.Node.Replica.Leases;

/// <summary>A lease whose time is over. Until its revocation is proposed, it can still be renewed, or revoked and granted anew.</summary>
/// <param name="Cost">See <see cref="Keyspace.Reads.RevocationEstimate"/>.</param>
internal readonly record struct ExpiredLease(long Number, ActiveLease Lease, long Cost = 0);
