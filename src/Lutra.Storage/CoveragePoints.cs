using Lutra.Raft;

namespace Lutra.Storage;

/// <summary>Rare paths of the storage that the tests must reach; see <see cref="Mark"/>.</summary>
internal static class CoveragePoints
{
    public static readonly Mark SegmentBegun = new(MarkClass.Common);
    public static readonly Mark GroupCommit = new(MarkClass.Common);
    public static readonly Mark LogCut = new(MarkClass.Common);
    public static readonly Mark SegmentRecycled = new(MarkClass.Common);
    public static readonly Mark BothSlotsUsed = new(MarkClass.Common);
    public static readonly Mark LogWriteFailed = new(MarkClass.Common);
    public static readonly Mark CutSegmentLeftOver = new(MarkClass.Common);
    public static readonly Mark TornTailDropped = new(MarkClass.Common);
    public static readonly Mark TableWriteRetried = new(MarkClass.Common);
    public static readonly Mark TablesOutOfSpace = new(MarkClass.Common);
    public static readonly Mark UnreferencedTableDeleted = new(MarkClass.Common);
    public static readonly Mark SlotCopyNotThere = new(MarkClass.Common);
    public static readonly Mark OlderVersionRead = new(MarkClass.Common);
    public static readonly Mark LargeValueReadLater = new(MarkClass.Common);
    public static readonly Mark EntryReplaced = new(MarkClass.Common);
    public static readonly Mark LogReset = new(MarkClass.Common);
    public static readonly Mark EntriesReplacedOnDisk = new(MarkClass.Common);
    public static readonly Mark TablesHaveSpaceAgain = new(MarkClass.Common);
    public static readonly Mark MergeFailed = new(MarkClass.Common);
    public static readonly Mark SpilledBatchCommitted = new(MarkClass.Common);
    public static readonly Mark StateInstalled = new(MarkClass.Common);
    public static readonly Mark PartialManifestDeleted = new(MarkClass.Common);
    public static readonly Mark ApplierHasNoRoom = new(MarkClass.Common);
    public static readonly Mark ConfirmedBatchNotWhole = new(MarkClass.Common);
    public static readonly Mark BlockReadAhead = new(MarkClass.Common);
    public static readonly Mark CacheHeldByReaders = new(MarkClass.Common);
    public static readonly Mark DeadSpaceFound = new(MarkClass.Common);
    public static readonly Mark BlobWritten = new(MarkClass.Common);
    public static readonly Mark BlobRead = new(MarkClass.Common);
    public static readonly Mark DeadBlobsFound = new(MarkClass.Common);
    public static readonly Mark AllTablesMerged = new(MarkClass.Common);
    public static readonly Mark ScrubFoundDamage = new(MarkClass.Common);
    public static readonly Mark ScrubEndedRound = new(MarkClass.Common);
    public static readonly Mark ManifestRenewed = new(MarkClass.Common);
    public static readonly Mark MergeFoundDamage = new(MarkClass.Common);
    public static readonly Mark TablesReplaced = new(MarkClass.Common);
    public static readonly Mark TornTailHalfCleared = new(MarkClass.Common);
    public static readonly Mark TooManyTables = new(MarkClass.Common);
    public static readonly Mark EmptyMemtableFlushed = new(MarkClass.Common);

    public static readonly Mark FullDiskRetryPostponed = new(MarkClass.Rare);
    public static readonly Mark LogDiskFull = new(MarkClass.Rare);
    public static readonly Mark SegmentCouldNotBeMade = new(MarkClass.Rare);
    public static readonly Mark LogHasSpaceAgain = new(MarkClass.Rare);
    public static readonly Mark TablesFailed = new(MarkClass.Rare);
    public static readonly Mark SpareCleared = new(MarkClass.Rare);
    public static readonly Mark SmallBlobTablesMerged = new(MarkClass.Rare);
    public static readonly Mark ScrubFoundMisread = new(MarkClass.Rare);
    public static readonly Mark WriterWaitsForSegment = new(MarkClass.Rare);
    public static readonly Mark HeaderWithoutBatch = new(MarkClass.Rare);
    public static readonly Mark SlotCopyTorn = new(MarkClass.Rare);
    public static readonly Mark ManifestFoundNoRoom = new(MarkClass.Rare);
    public static readonly Mark RecentTablesMerged = new(MarkClass.Rare);
    public static readonly Mark MergeEndedForAll = new(MarkClass.Rare);
    public static readonly Mark SpareOfOtherSize = new(MarkClass.Rare);

    public static readonly Mark UnfinishedSegmentDeleted = new(MarkClass.VeryRare);
    public static readonly Mark BatchOfEarlierEpochDropped = new(MarkClass.VeryRare);
    public static readonly Mark LaterBatchFound = new(MarkClass.VeryRare);
    public static readonly Mark WholeBatchFailsItsChecksums = new(MarkClass.VeryRare);
    public static readonly Mark ExtendAfterReset = new(MarkClass.VeryRare);
    public static readonly Mark DroppedSegmentWasBeingRead = new(MarkClass.VeryRare);
    public static readonly Mark CutOvertakenByReset = new(MarkClass.VeryRare);
    public static readonly Mark ManifestEditAbandonedForInstall = new(MarkClass.VeryRare);
    public static readonly Mark FlushAbandonedForInstall = new(MarkClass.VeryRare);
    public static readonly Mark RetiredTableNotDeleted = new(MarkClass.VeryRare);
}
