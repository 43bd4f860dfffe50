using Lutra.Raft;

namespace Lutra.Keyspace.Model;

/// <summary>Rare paths of the keyspace that the tests must reach; see <see cref="Mark"/>.</summary>
internal static class KeyspaceCoverage
{
    public static readonly Mark LogTimeWentBack = new(MarkClass.Common);
    public static readonly Mark AlreadyCompacted = new(MarkClass.Common);
    public static readonly Mark Compacted = new(MarkClass.Common);
    public static readonly Mark VersionBelowFloorDropped = new(MarkClass.Common);
    public static readonly Mark UsersOrRolesChanged = new(MarkClass.Common);
    public static readonly Mark RecentKeyFound = new(MarkClass.Common);
    public static readonly Mark CompressedValueStored = new(MarkClass.Common);
    public static readonly Mark EntryContinued = new(MarkClass.Common);
    public static readonly Mark IdempotencyKeyKnown = new(MarkClass.Common);
    public static readonly Mark CommandDenied = new(MarkClass.Common);
    public static readonly Mark CommandOfOldAuthRevision = new(MarkClass.Common);
    public static readonly Mark ResponseSizeChecked = new(MarkClass.Common);
    public static readonly Mark TransactionTookElse = new(MarkClass.Common);
    public static readonly Mark TombstoneDropped = new(MarkClass.Common);
    public static readonly Mark ConfigurationApplied = new(MarkClass.Common);
    public static readonly Mark IdempotencyKeyReused = new(MarkClass.Common);
    public static readonly Mark PutKeepsMissingKey = new(MarkClass.Common);
    public static readonly Mark FutureRevisionRead = new(MarkClass.Common);

    public static readonly Mark BoundLeaseEnded = new(MarkClass.Rare);
    public static readonly Mark TokenOfOldPassword = new(MarkClass.Rare);
    public static readonly Mark KeysCounted = new(MarkClass.Rare);
    public static readonly Mark BucketSplit = new(MarkClass.Rare);
    public static readonly Mark AlarmChanged = new(MarkClass.Rare);
    public static readonly Mark AlarmRefused = new(MarkClass.Rare);

    public static readonly Mark InvalidCommandApplied = new(MarkClass.VeryRare);
    public static readonly Mark FutureRevisionCompacted = new(MarkClass.VeryRare);
}
