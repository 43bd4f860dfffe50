using System.Collections.Immutable;
using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Commands;

/// <summary>A command in a log entry. Every API of the server translates its requests to these.</summary>
internal closed record Command;

/// <summary>A put, a delete or a transaction.</summary>
internal sealed record WriteCommand(Operation Operation) : Command
{
    /// <summary>It belongs to an undo or a revert, so the leader lets it use the space that other writes must leave.</summary>
    public bool IsRevert { get; init; }
}

/// <summary>Makes revisions below <paramref name="Revision"/> unreadable.</summary>
internal sealed record CompactCommand(Revision Revision, CompactionCause Cause = CompactionCause.Request) : Command;

internal enum CompactionCause
{
    /// <summary>A client or the limit of age. All other causes give way to <see cref="UnfinishedReverts"/>.</summary>
    Request,

    SizeLimit,

    /// <summary>A voter cuts history that its limits would keep. The state records the time.</summary>
    LackOfRoom,
}

/// <summary>Adds to the <see cref="UnfinishedReverts"/>, or removes from them. Refused if the history to keep is compacted.</summary>
internal sealed record RevertProgressCommand(RevertId Revert, bool IsFinished) : Command;

/// <summary>Later entries may use the features of <paramref name="Level"/>.</summary>
internal sealed record SetFeatureLevelCommand(uint Level) : Command
{
    /// <summary>
    /// Gives the history its default limits. It counts only in the entry that first reaches <see cref="Feature.History"/>.
    /// </summary>
    public bool WithDefaultLimits { get; init; }
}

/// <summary>Grants a lease; the proposer chooses its number.</summary>
internal sealed record GrantLeaseCommand(long Lease, long TtlSeconds) : Command
{
    /// <summary>A bound lease also ends when a write detaches its last key. Puts with a time to live use these.</summary>
    public bool IsBound { get; init; }
}

/// <summary>Ends a lease and deletes its keys in one revision.</summary>
/// <param name="Term">Set if the leader of this term found the lease expired. Refused in an entry of another term, because a new leader
/// restarts the countdown.</param>
internal sealed record RevokeLeaseCommand(long Lease, ulong? Term = null) : Command;

/// <summary>Stores the remaining time of leases for the next leader. Refused in an entry of another term.</summary>
internal sealed record CheckpointLeasesCommand(ulong Term, ImmutableArray<LeaseRemaining> Leases) : Command
{
    public bool Equals(CheckpointLeasesCommand? other) => other is not null && Term == other.Term && Leases.SequenceEqual(other.Leases);

    public override int GetHashCode() => HashCode.Combine(Term, Leases.Length);
}

/// <param name="Seconds">The remaining time; 0 means all of it.</param>
internal readonly record struct LeaseRemaining(long Lease, long Seconds);

/// <summary>Opened or closed a session, which no release has offered to clients. Logs of 0.1.0 could hold it; it has no effect.</summary>
internal sealed record RetiredCommand : Command;
