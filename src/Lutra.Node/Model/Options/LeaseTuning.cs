using Lutra.Node.Replica.Leases;

namespace Lutra.Node.Model.Options;

/// <summary>Settings of <see cref="LeaseExpiry"/>.</summary>
internal sealed record LeaseTuning
{
    /// <summary>The remaining time of leases with a longer time to live is written to the log regularly.</summary>
    public long CheckpointedAboveMillis { get; init; } = 300_000;

    public long CheckpointEveryMillis { get; init; } = 60_000;

    /// <summary>The longest that an expiry waits for an overloaded member, which may hold a renewal.</summary>
    public long PostponedMillisMax { get; init; } = 60_000;

    /// <summary>How many leases a new leader loads per tick.</summary>
    public int LoadedPerTick { get; init; } = 20_000;

    /// <summary>The maximum number of revocations in progress for each class of size, so that a mass expiry leaves capacity for writes.</summary>
    public int RevokingMax { get; init; } = 128;

    /// <summary>The same for their <see cref="Keyspace.Reads.RevocationEstimate"/>: about 7,000 keys.</summary>
    public long RevokingCostMax { get; init; } = 65_536;

    /// <summary>The clock by which leases expire, in a test with a single node; null: the node's.</summary>
    public TimeProvider? Time { get; init; }
}
