using System.Collections.Immutable;
using Lutra.Storage.Measures;

namespace Lutra.Node.Model.Reports;

/// <summary>The metrics of a node. See docs/reference/metrics.md for their names over REST.</summary>
/// <param name="Consensus">What the node's loop knows; null if it did not answer in time or there is no cluster.</param>
/// <param name="LoopAnswered">False means that the loop hangs.</param>
/// <param name="State">Null before there is a cluster.</param>
internal sealed record NodeReport(
    string Label, string ClusterName, string Version, bool LoopAnswered, ConsensusReport? Consensus, StateReport? State, RequestCounts Writes,
    RequestCounts Reads, DurationCounts LogSync, long LogEntriesWritten, long LogBytesWritten, DurationCounts Commit, DurationCounts Apply,
    long AppliedEntries, long LeaderChanges)
{
    /// <summary>The maximum size of the store; 0: no limit.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>Tables are damaged, and are being replaced by those of another member.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>Damage in a table that no other copy can replace, or null.</summary>
    internal string? TableDamage { get; init; }

    /// <summary>Damage in a part of the log that is not dropped yet, or null.</summary>
    internal string? LogDamage { get; init; }

    /// <summary>Leader only: leases renewed by their holders.</summary>
    public long LeasesRenewed { get; init; }

    /// <summary>Leader only: leases that expired.</summary>
    public long LeasesExpired { get; init; }

    /// <summary>Null without <see cref="LutraNodeOptions.Backup"/>.</summary>
    public BackupStatus? Backup { get; init; }

    /// <inheritdoc cref="BackupOptions.VerifyInterval"/>
    internal TimeSpan? BackupVerifyInterval { get; init; }

    /// <summary>Null unless the cluster follows another store or has taken over from one.</summary>
    internal FollowReport? Following { get; init; }

    /// <summary>Peers can connect without TLS, and the user has not accepted that.</summary>
    internal bool IsPeerAddressExposed { get; init; }

    /// <summary>Copied, empty and foreign nodes that this one has met. Also filled before there is a cluster.</summary>
    internal ImmutableArray<RefusalReport> Refusals { get; init; } = [];
}

/// <summary>Client requests of one kind.</summary>
/// <param name="Made">Since the start, refused ones included.</param>
/// <param name="Waiting">In progress now.</param>
/// <param name="Took">The duration of successful requests.</param>
/// <param name="Failed">The number of failed requests for each error.</param>
internal sealed record RequestCounts(long Made, long Waiting, long WaitingBytes, DurationCounts Took, ImmutableArray<FailureCount> Failed);

internal sealed record FailureCount(LutraError Error, long Count);

/// <summary>The state of consensus on a node.</summary>
/// <param name="Campaigns">Elections started by this node since its start.</param>
/// <param name="LastIndex">The last entry of the log, durable or not.</param>
/// <param name="DurableIndex">The log is durable here up to this index.</param>
/// <param name="HandshakesRejected">Peer connections closed because of a hello.</param>
/// <param name="MalformedFrames">Peer connections closed because of invalid bytes.</param>
internal sealed record ConsensusReport(
    NodeRole Role, bool HasLeader, ulong Term, long Campaigns, ulong CommitIndex, ulong LastIndex, ulong DurableIndex, int Voters, int Learners,
    bool OutOfSpace, long HandshakesRejected, long MalformedFrames, ImmutableArray<PeerReport> Peers)
{
    /// <summary>Writes that need room are refused because of the quota.</summary>
    public bool IsQuotaReached { get; init; }

    /// <summary>Leader only: the labels of members whose data differs although no majority tells who is right.</summary>
    public ImmutableArray<string> DifferentMembers { get; init; } = [];

    internal bool IsDiskFull { get; init; }

    internal long? DiskFreeBytes { get; init; }

    internal ImmutableArray<SlowMember> SlowMembers { get; init; } = [];

    /// <summary>Those of the last 15 minutes that no shutdown explains.</summary>
    internal int RecentElections { get; init; }

    /// <summary>How long a write to the log has waited, if the node is not ready because of it.</summary>
    internal TimeSpan? DiskStalledFor { get; init; }

    /// <summary>How long committed entries have waited without any progress of the applier.</summary>
    internal TimeSpan ApplyStalledFor { get; init; }

    /// <summary>The longest that a committed entry has waited in the last minute.</summary>
    internal TimeSpan PeakApplyDelay { get; init; }

    /// <summary>Leader only: expired leases that wait because of their size.</summary>
    internal int PacedExpiries { get; init; }

    /// <summary>How long client requests wait for the thread pool. Measured while there are leases.</summary>
    internal TimeSpan RequestDelay { get; init; }

    internal ImmutableArray<CapacityWarning> Warnings { get; init; } = [];
}

/// <summary>Another member of the cluster.</summary>
/// <param name="RoundTrips">Null: it was never connected.</param>
/// <param name="BytesSent">Over all connections since the start.</param>
/// <param name="BytesQueued">Waiting to be sent.</param>
/// <param name="FramesDropped">Frames dropped because the queue was full. Important ones are sent again.</param>
/// <param name="LagEntries">Leader only: entries that the peer is not known to have.</param>
internal sealed record PeerReport(
    string Label, bool IsConnected, DurationCounts? RoundTrips, long BytesSent, long BytesReceived, long BytesQueued, long FramesDropped, long? LagEntries)
{
    /// <summary>The member id.</summary>
    public ulong Member { get; init; }

    /// <summary>Why the last attempt to connect failed, or null.</summary>
    internal DialFailure? DialFailure { get; init; }

    /// <summary>The address that a connected peer's options name instead of the recorded one, or null.</summary>
    internal string? ConfiguredAddress { get; init; }

    /// <summary>Frames dropped because the peer was not connected.</summary>
    internal long FramesUndeliverable { get; init; }

    /// <summary>Leader only: the peer has lacked a committed entry for at least this long.</summary>
    internal TimeSpan BehindFor { get; init; }

    /// <summary>Leader only: the snapshot that is being sent to the connected peer, or null.</summary>
    internal TransferReport? Transfer { get; init; }
}

/// <param name="IsRefused">Nothing listens at the address.</param>
/// <param name="IsUntrusted">The TLS handshake failed because of a certificate or the peer secret.</param>
internal sealed record DialFailure(string Message, bool IsRefused = false, bool IsUntrusted = false);

/// <param name="StalledFor">The time since the receiver last acknowledged data.</param>
/// <param name="Attempts">The snapshots that the receiver has begun since it last caught up.</param>
internal sealed record TransferReport(long ReceivedBytes, long TotalBytes, TimeSpan StalledFor, int Attempts);

/// <summary>The state that a node stores.</summary>
/// <param name="ApplyBacklogBytes">Committed entries that wait to be applied.</param>
/// <param name="WatchesBehind">Watches with slow readers, which read changes from the tables.</param>
internal sealed record StateReport(
    ulong AppliedIndex, long Revision, long CompactRevision, long Keys, long Leases, int Watches, int WatchesBehind, long ApplyBacklogBytes,
    ulong LogStartIndex, LogSizes Log, TableSizes Tables)
{
    /// <summary>Operations since the store was opened.</summary>
    public required OperationCounts Done { get; init; }

    /// <summary>Alarms that are raised.</summary>
    public required ImmutableArray<Alarm> Alarms { get; init; }

    /// <summary>When all tables had last been read and found whole, or reported; null: not since the start.</summary>
    public DateTimeOffset? LastScrub { get; init; }

    /// <summary>When this node last compared all data with the other members as their leader; null: not since the start.</summary>
    public DateTimeOffset? LastComparison { get; init; }

    /// <summary>What the scrubber has read since then.</summary>
    public long ScrubbedBytes { get; init; }
}

/// <summary>Operations as etcd counts them.</summary>
/// <param name="Puts">Including those in transactions, like deletes and ranges.</param>
/// <param name="Ranges">Including reads of this node's clients.</param>
/// <param name="Transactions">Requests with more than one operation.</param>
internal sealed record OperationCounts(long Puts, long Deletes, long Ranges, long Transactions, long LeasesGranted, long LeasesRevoked);
