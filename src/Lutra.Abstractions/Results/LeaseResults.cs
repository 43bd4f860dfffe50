using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>A lease was granted.</summary>
/// <param name="Lease">The lease's id.</param>
/// <param name="TtlSeconds">The time to live that the servers granted, in seconds.</param>
public sealed record GrantLeaseResult(Revision Revision, long Lease, long TtlSeconds) : OperationResult(Revision)
{
    /// <summary>The time to live that the servers granted.</summary>
    [JsonIgnore]
    public TimeSpan TimeToLive => TimeSpan.FromSeconds(TtlSeconds);
}

/// <summary>A lease has ended, and its keys were deleted at this revision.</summary>
public sealed record RevokeLeaseResult(Revision Revision) : OperationResult(Revision);

/// <summary>The leader saved the remaining times of leases.</summary>
internal sealed record CheckpointLeasesResult(Revision Revision) : OperationResult(Revision);

/// <summary>The state of a lease on the leader.</summary>
/// <param name="Lease">The lease's id.</param>
/// <param name="GrantedTtlSeconds">The full time to live, in seconds.</param>
/// <param name="TtlSeconds">The remaining time, in whole seconds, rounded down.</param>
/// <param name="Keys">The attached keys in key order, if requested.</param>
public sealed record LeaseStatus(long Lease, long GrantedTtlSeconds, long TtlSeconds, ImmutableArray<ReadOnlyMemory<byte>> Keys)
{
    /// <summary>The full time to live.</summary>
    [JsonIgnore]
    public TimeSpan TimeToLive => TimeSpan.FromSeconds(GrantedTtlSeconds);

    /// <summary>The remaining time, rounded down to seconds.</summary>
    [JsonIgnore]
    public TimeSpan Remaining => TimeSpan.FromSeconds(TtlSeconds);

    /// <summary>Compares by content.</summary>
    public bool Equals(LeaseStatus? other) =>
        other is not null && (Lease, GrantedTtlSeconds, TtlSeconds) == (other.Lease, other.GrantedTtlSeconds, other.TtlSeconds)
        && Keys.Length == other.Keys.Length && Keys.Zip(other.Keys, Content.Same).All(isSame => isSame);

    /// <inheritdoc/>
    public override int GetHashCode() => Lease.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() =>
        $"Lease {Lease}: {TtlSeconds} of {GrantedTtlSeconds} s left, keys {Content.Show(ImmutableArray.CreateRange(Keys, Content.Show))}";
}
