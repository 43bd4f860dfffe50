using Lutra.Raft;

namespace Lutra.Node.Model;

/// <summary>Code paths that the simulator must reach.</summary>
internal static class CoveragePoints
{
    public static readonly Mark LeaderSteppedDown = new(MarkClass.Common);
    public static readonly Mark FeatureLevelProposed = new(MarkClass.Common);
    public static readonly Mark WriteWaitsForLeader = new(MarkClass.Common);
    public static readonly Mark WritesOfLostLeadership = new(MarkClass.Common);
    public static readonly Mark WriteUnknownForTime = new(MarkClass.Common);
    public static readonly Mark WriteFoundNoLeader = new(MarkClass.Common);
    public static readonly Mark ForwardedToFormerLeader = new(MarkClass.Common);
    public static readonly Mark ReadWaitsForApply = new(MarkClass.Common);
    public static readonly Mark PeerDied = new(MarkClass.Common);
    public static readonly Mark PeerSilent = new(MarkClass.Common);
    public static readonly Mark SecondConnectionClosed = new(MarkClass.Common);
    public static readonly Mark FormationRecordDurable = new(MarkClass.Common);
    public static readonly Mark JoinedAnnouncedCluster = new(MarkClass.Common);
    public static readonly Mark ClusterProposalMade = new(MarkClass.Common);
    public static readonly Mark ClusterProposalTaken = new(MarkClass.Common);
    public static readonly Mark AppendNotTakenForWantOfRoom = new(MarkClass.Common);
    public static readonly Mark RoomChanged = new(MarkClass.Common);
    public static readonly Mark BackupBaseWritten = new(MarkClass.Common);
    public static readonly Mark HistoryCutForRoom = new(MarkClass.Rare);
    public static readonly Mark AllTablesMerged = new(MarkClass.Common);
    public static readonly Mark TakenWithoutRoom = new(MarkClass.Common);
    public static readonly Mark ForwardReplyOfAnotherTime = new(MarkClass.Common);
    public static readonly Mark LeaderNotReachable = new(MarkClass.Common);
    public static readonly Mark ReadIndexRefused = new(MarkClass.Common);
    public static readonly Mark ReadAskedAgain = new(MarkClass.Common);
    public static readonly Mark WriteCertainlyLost = new(MarkClass.Common);
    public static readonly Mark ProcessWasPaused = new(MarkClass.Common);
    public static readonly Mark ConnectionRefused = new(MarkClass.Common);
    public static readonly Mark ClusterProposalSentAgain = new(MarkClass.Common);
    public static readonly Mark MemberBound = new(MarkClass.Common);
    public static readonly Mark LearnerPromoted = new(MarkClass.Common);
    public static readonly Mark LaggingMemberInformed = new(MarkClass.Common);
    public static readonly Mark LeaseFoundOver = new(MarkClass.Common);
    public static readonly Mark CopyWithdraws = new(MarkClass.Common);
    public static readonly Mark MemberMoved = new(MarkClass.Common);
    public static readonly Mark RemovedNodeStops = new(MarkClass.Common);
    public static readonly Mark InstalledStateResetsLog = new(MarkClass.Common);
    public static readonly Mark ImpairedLeaderHandsOver = new(MarkClass.Common);
    public static readonly Mark WriteRefusedForSpace = new(MarkClass.Common);
    public static readonly Mark ApplierPaused = new(MarkClass.Common);
    public static readonly Mark TransferHasEverything = new(MarkClass.Common);
    public static readonly Mark TransferEndedWithLeadership = new(MarkClass.Common);
    public static readonly Mark WriteUnknownAfterInstall = new(MarkClass.Common);
    public static readonly Mark WatchFellBehind = new(MarkClass.Common);
    public static readonly Mark WatchScansMerged = new(MarkClass.Common);
    public static readonly Mark WatchReadsLargeRevision = new(MarkClass.Common);
    public static readonly Mark LogRetainedForFollower = new(MarkClass.Common);
    public static readonly Mark LeaseTimeWrittenDown = new(MarkClass.Common);
    public static readonly Mark LeaseCountedFromWhatWasWrittenDown = new(MarkClass.Common);
    public static readonly Mark StateGiven = new(MarkClass.Common);
    public static readonly Mark DamageFoundWhileServing = new(MarkClass.Common);
    public static readonly Mark TablesRepaired = new(MarkClass.Common);
    public static readonly Mark TransferAskedAgain = new(MarkClass.Common);
    public static readonly Mark DiedBetweenInstallAndLog = new(MarkClass.Common);
    public static readonly Mark DialledItself = new(MarkClass.Common);

    public static readonly Mark BackupLogMerged = new(MarkClass.Rare);
    public static readonly Mark BackupGap = new(MarkClass.Rare);
    public static readonly Mark WriteRefusedForQuota = new(MarkClass.Rare);
    public static readonly Mark MajorityWithoutRoom = new(MarkClass.Rare);
    public static readonly Mark StaleRequestToJoinRefused = new(MarkClass.Rare);
    public static readonly Mark StuckDiskEndsLeadership = new(MarkClass.Rare);
    public static readonly Mark StuckDiskStopsNode = new(MarkClass.Rare);
    public static readonly Mark TransferChunkDoubled = new(MarkClass.Rare);
    public static readonly Mark TransferFilesFailed = new(MarkClass.Rare);
    public static readonly Mark NoHello = new(MarkClass.Rare);
    public static readonly Mark FrameDropped = new(MarkClass.Rare);
    public static readonly Mark TransferOvertakenByCut = new(MarkClass.Rare);
    public static readonly Mark WatchSharesPart = new(MarkClass.Rare);
    public static readonly Mark LeaseRenewedThroughTheLog = new(MarkClass.Rare);
    public static readonly Mark DifferentDataFound = new(MarkClass.Rare);
    public static readonly Mark TransferAskedAfterItsEnd = new(MarkClass.Rare);
    public static readonly Mark TransferBegunAnew = new(MarkClass.Rare);
    public static readonly Mark TransferMadeNoProgress = new(MarkClass.Rare);
    public static readonly Mark ManyLeasesEndAtOnce = new(MarkClass.Rare);

    public static readonly Mark YieldedToCluster = new(MarkClass.VeryRare);
    public static readonly Mark TransferNotNeededAnyMore = new(MarkClass.VeryRare);
    public static readonly Mark MalformedFrame = new(MarkClass.VeryRare);
}
