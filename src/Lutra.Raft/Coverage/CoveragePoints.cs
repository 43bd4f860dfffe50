namespace Lutra.Raft.Coverage;

/// <summary>The coverage points of this project, each named after the event that tests must reach; see <see cref="Mark"/>.</summary>
internal static class CoveragePoints
{
    public static readonly Mark LeaderBecomesFollower = new(MarkClass.Common);
    public static readonly Mark LogTruncated = new(MarkClass.Common);
    public static readonly Mark LeaderOfHigherTermHeard = new(MarkClass.Common);
    public static readonly Mark StaleTermMessage = new(MarkClass.Common);
    public static readonly Mark StaleTermAnswered = new(MarkClass.Common);
    public static readonly Mark PreVoteIgnoredWhileLeaderIsHeard = new(MarkClass.Common);
    public static readonly Mark LeaderDiedCampaignAtOnce = new(MarkClass.Common);
    public static readonly Mark PreVoteTimedOut = new(MarkClass.Common);
    public static readonly Mark PreVoteLeftToLowerId = new(MarkClass.Common);
    public static readonly Mark CheckQuorumStepsDown = new(MarkClass.Common);
    public static readonly Mark ReadWaitsForFirstCommitOfTerm = new(MarkClass.Common);
    public static readonly Mark UnansweredAppendProbed = new(MarkClass.Common);
    public static readonly Mark AppendedAlready = new(MarkClass.Common);
    public static readonly Mark AppendRejectedForGap = new(MarkClass.Common);
    public static readonly Mark AcceptanceWaitsForDisk = new(MarkClass.Common);
    public static readonly Mark CommitNotAcknowledged = new(MarkClass.Common);
    public static readonly Mark OfferCommitted = new(MarkClass.Common);
    public static readonly Mark ReadConfirmedByRequest = new(MarkClass.Common);
    public static readonly Mark ReadOvertakesOffer = new(MarkClass.Common);
    public static readonly Mark CommittedBeyondOwnDisk = new(MarkClass.Common);
    public static readonly Mark VoteIgnoredWhileLeaderIsHeard = new(MarkClass.Common);
    public static readonly Mark ReadRequestedFromNonLeader = new(MarkClass.Common);
    public static readonly Mark PreVoteRefusedForItsLog = new(MarkClass.Common);
    public static readonly Mark VoteRefused = new(MarkClass.Common);
    public static readonly Mark TransferAccepted = new(MarkClass.Common);
    public static readonly Mark CampaignTimedOut = new(MarkClass.Common);
    public static readonly Mark VoteRefusedToCandidate = new(MarkClass.Common);
    public static readonly Mark ProposalRefusedDuringTransfer = new(MarkClass.Common);
    public static readonly Mark ReadsRefusedOnRoleChange = new(MarkClass.Common);
    public static readonly Mark MajorityOfOlderTermNotCounted = new(MarkClass.Common);
    public static readonly Mark TransferSent = new(MarkClass.Common);
    public static readonly Mark StaleAcceptance = new(MarkClass.Common);
    public static readonly Mark StaleRejection = new(MarkClass.Common);
    public static readonly Mark EntriesFetchedFromDisk = new(MarkClass.Common);
    public static readonly Mark InflightFull = new(MarkClass.Common);
    public static readonly Mark ReadWithoutLeader = new(MarkClass.Common);
    public static readonly Mark CommitLimitedToVerifiedLog = new(MarkClass.Common);
    public static readonly Mark ReadAnswerOutOfOrder = new(MarkClass.Common);
    public static readonly Mark InvalidMessage = new(MarkClass.Common);
    public static readonly Mark VoteOfSameTermIgnored = new(MarkClass.Common);
    public static readonly Mark SnapshotInstalledOverShorterLog = new(MarkClass.Common);
    public static readonly Mark FollowerBecomesLearnerOrBack = new(MarkClass.Common);
    public static readonly Mark ConfigurationChangePending = new(MarkClass.Common);
    public static readonly Mark JointLeft = new(MarkClass.Common);
    public static readonly Mark SnapshotProbed = new(MarkClass.Common);
    public static readonly Mark SnapshotWanted = new(MarkClass.Common);
    public static readonly Mark SnapshotOfferAccepted = new(MarkClass.Common);
    public static readonly Mark LeaderReadsFull = new(MarkClass.Common);

    public static readonly Mark TransferAbandoned = new(MarkClass.Rare);
    public static readonly Mark ConfigurationRolledBack = new(MarkClass.Rare);
    public static readonly Mark VoteGrantedAgain = new(MarkClass.Rare);
    public static readonly Mark LearnerLostItsLeader = new(MarkClass.Rare);
    public static readonly Mark HardStateDurableButNotOwnVote = new(MarkClass.Rare);
    public static readonly Mark ProposalOverloaded = new(MarkClass.Rare);
    public static readonly Mark AppendRejectedForConflict = new(MarkClass.Rare);
    public static readonly Mark WriteInFlightOverwritten = new(MarkClass.Rare);
    public static readonly Mark OverwrittenWriteCompleted = new(MarkClass.Rare);
    public static readonly Mark StaleTransferRequest = new(MarkClass.Rare);
    public static readonly Mark SnapshotTimedOut = new(MarkClass.Rare);
    public static readonly Mark FetchNotRequested = new(MarkClass.Rare);
    public static readonly Mark SnapshotOfferNotNeeded = new(MarkClass.Rare);

    public static readonly Mark RoundOfEarlierLeadership = new(MarkClass.VeryRare);
    public static readonly Mark SnapshotInstalledOverLongerLog = new(MarkClass.VeryRare);
    public static readonly Mark SnapshotInstalledBelowKeptSuffix = new(MarkClass.VeryRare);
    public static readonly Mark SnapshotAlreadyApplied = new(MarkClass.VeryRare);
    public static readonly Mark SnapshotOvertakenByCut = new(MarkClass.VeryRare);
    public static readonly Mark AcceptanceBeyondHighestSent = new(MarkClass.VeryRare);
    public static readonly Mark FetchTimedOut = new(MarkClass.VeryRare);
    public static readonly Mark FetchedEntriesWereCut = new(MarkClass.VeryRare);
    public static readonly Mark WriteDelayedByOverwritten = new(MarkClass.VeryRare);
}
