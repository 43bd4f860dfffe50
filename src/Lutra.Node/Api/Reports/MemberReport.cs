using System.Text.Json.Serialization;
using Lutra.Node.Model.Reports;

namespace Lutra.Node.Api.Reports;

/// <summary>
/// What a member reports of itself to <c>lutra doctor</c>, <c>lutra top</c> and the console. Other releases read and write it as JSON, so a
/// property is never renamed or removed, and any may be missing.
/// </summary>
/// <remarks>
/// The properties here and in its parts have setters: with <c>init</c>, the generated reader would replace the initial value of a missing
/// property by null.
/// </remarks>
internal sealed record MemberReport
{
    /// <summary>The node id.</summary>
    public string Id { get; set; } = "";

    public string Name { get; set; } = "";

    public string ClusterName { get; set; } = "";

    public string Version { get; set; } = "";

    /// <summary>Null before there is a cluster.</summary>
    public long? FeatureLevel { get; set; }

    /// <summary>A <see cref="NodeRole"/> in snake case.</summary>
    public string? Role { get; set; }

    public ulong Term { get; set; }

    /// <summary>The leader's name; null if the member knows none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Leader { get; set; }

    public long LeaderChanges { get; set; }

    /// <summary>Those of the last 15 minutes that no shutdown explains.</summary>
    public int RecentElections { get; set; }

    public ulong CommitIndex { get; set; }

    public ulong AppliedIndex { get; set; }

    public ulong LastIndex { get; set; }

    public long Revision { get; set; }

    public long CompactRevision { get; set; }

    public string Health { get; set; } = "";

    /// <summary>Why the node has no cluster yet.</summary>
    public string[] Waiting { get; set; } = [];

    public ReportedAlarm[] Alarms { get; set; } = [];

    public ReportedPeer[] Peers { get; set; } = [];

    /// <summary>May include this member.</summary>
    public SlowMember[] SlowMembers { get; set; } = [];

    /// <summary>The nodes that this one has recently refused, or was refused by.</summary>
    public ReportedRefusal[] Refusals { get; set; } = [];

    public ReportedIssuer[] FailingIssuers { get; set; } = [];

    /// <summary>The member's wall clock.</summary>
    public DateTimeOffset Now { get; set; }

    public long UpSeconds { get; set; }

    /// <summary>The node's loop did not respond, so the values that only the loop knows are missing.</summary>
    public bool Hangs { get; set; }

    /// <summary>How long a write to the log has waited, if the member is not ready because of it.</summary>
    public TimeSpan? DiskStalled { get; set; }

    public TimeSpan ApplyStalled { get; set; }

    /// <summary>The longest that a committed entry has waited in the last minute.</summary>
    public TimeSpan ApplyDelay { get; set; }

    public long PacedExpiries { get; set; }

    /// <summary>Leader only: the members whose data differs although no majority agrees on one copy.</summary>
    public string[] Different { get; set; } = [];

    /// <summary>The member is replacing corrupt data; <see cref="Health"/> has the progress.</summary>
    public bool Repairing { get; set; }

    /// <summary>Damage in a table that no other copy can replace.</summary>
    public string? TableDamage { get; set; }

    /// <summary>Damage in a part of the log that is not dropped yet.</summary>
    public string? LogDamage { get; set; }

    /// <summary>The disk is full or the quota is reached.</summary>
    public bool OutOfSpace { get; set; }

    public bool? DiskFull { get; set; }

    /// <summary>In bytes, like all sizes. Null without a data directory.</summary>
    public long? DiskFree { get; set; }

    public long? DiskTotal { get; set; }

    /// <summary>0: none.</summary>
    public long Quota { get; set; }

    public bool QuotaReached { get; set; }

    /// <summary>Null before there is a cluster, like the next five.</summary>
    public long? Keys { get; set; }

    public long? Leases { get; set; }

    public long? Watches { get; set; }

    public long? StoreBytes { get; set; }

    public long? HistoryBytes { get; set; }

    public long? LogBytes { get; set; }

    public ReportedLimit[]? Capacity { get; set; }

    public long Memory { get; set; }

    public long MemoryTotal { get; set; }

    public int Processors { get; set; }

    public long WritesWaiting { get; set; }

    public long WritesFailed { get; set; }

    /// <summary>Requests in the last minute, like <see cref="Dropped"/>.</summary>
    public long Throttled { get; set; }

    public long Dropped { get; set; }

    /// <summary>Null unless the access log has dropped lines in the last hour.</summary>
    public string? AccessLogLoss { get; set; }

    /// <summary>Null unless many logins have failed in the last minute.</summary>
    public string? FailedLogins { get; set; }

    /// <summary>The heaviest and the most limited clients. Only for root.</summary>
    public ReportedClient[] Clients { get; set; } = [];

    /// <summary>The clients by kind of request, the costliest first. Only for root.</summary>
    public ClientUse[]? ClientUses { get; set; }

    /// <summary>The lightest clients did not fit into <see cref="ClientUses"/>.</summary>
    public bool? OmitsClients { get; set; }

    public ReportedSamples Samples { get; set; } = new();

    /// <summary>Peers can connect without TLS, and the user has not accepted that.</summary>
    public bool CleartextPeers { get; set; }

    /// <summary>How a peer can bypass authentication: "unverified" or "client_ca".</summary>
    public string? OpenPeers { get; set; }

    /// <summary>The limit of the history in force, also if it is a default; 0: none. Since 0.11.0.</summary>
    public long HistoryBytesMax { get; set; }

    /// <summary>When history was last cut because a voter lacked room; null if it never was. Since 0.12.0.</summary>
    public DateTimeOffset? HistoryCutEarly { get; set; }

    /// <summary>The number of client connections that were opened under a certificate of another CA. Since 0.11.0.</summary>
    public int OldConnections { get; set; }

    /// <summary>Some of their hosts. Only for root.</summary>
    public string? OldConnectionHosts { get; set; }

    /// <summary>When the certificate for clients expires; null without TLS for clients.</summary>
    public DateTimeOffset? CertificateEnd { get; set; }

    /// <summary>The certificates and CAs in use.</summary>
    public ReportedCertificate[]? Certificates { get; set; }

    /// <summary>Why changed certificate files were not loaded.</summary>
    public string[] CertificateFaults { get; set; } = [];

    public ReportedSettings Settings { get; set; } = new();

    public DateTimeOffset? LastSnapshot { get; set; }

    /// <summary>When a snapshot last ended before it was complete; null: none since the last complete one.</summary>
    public DateTimeOffset? UnfinishedSnapshot { get; set; }

    /// <summary>Snapshots whose receivers have stopped reading.</summary>
    public ReportedDownload[] StalledSnapshots { get; set; } = [];

    /// <summary>Equal for equal destinations. Null without a continuous backup; <see cref="BackupStatus"/> explains the rest.</summary>
    public string? BackupId { get; set; }

    /// <summary>Only for root.</summary>
    public string? BackupTo { get; set; }

    public string? BackupKey { get; set; }

    public TimeSpan? BackupAge { get; set; }

    public bool? BackupRestorable { get; set; }

    public bool? BackupWritingBase { get; set; }

    public string? BackupFailure { get; set; }

    public DateTimeOffset? BackupOldest { get; set; }

    public long? BackupGaps { get; set; }

    /// <summary>The start of the newest gap.</summary>
    public DateTimeOffset? BackupGapFrom { get; set; }

    public DateTimeOffset? BackupGapTo { get; set; }

    public TimeSpan? BackupVerifyInterval { get; set; }

    public DateTimeOffset? BackupVerified { get; set; }

    public string? BackupVerifyFailure { get; set; }

    public string? BackupVerifyInterruption { get; set; }

    public string? BackupTimeline { get; set; }

    public TimeSpan? BackupRetention { get; set; }

    public bool? BackupWriter { get; set; }

    public bool? BackupSettingsDiffer { get; set; }

    /// <summary>The newest gap that has ended and is not acknowledged.</summary>
    public DateTimeOffset? BackupNewGapFrom { get; set; }

    public DateTimeOffset? BackupNewGapTo { get; set; }

    /// <summary>The number of such gaps.</summary>
    public int? BackupNewGaps { get; set; }

    /// <summary>The longest of them, oldest first.</summary>
    public ReportedGap[]? BackupLongestNewGaps { get; set; }

    /// <summary>Their names, separated by commas.</summary>
    public string? BackupOtherTimelines { get; set; }

    /// <summary>Null unless the cluster follows another store or has taken over from one.</summary>
    public FollowReport? Following { get; set; }

    /// <summary>The files of <see cref="Handlers.SavedCopies"/>, with their directory only for root. Null if there are none.</summary>
    public string[]? SavedCopies { get; set; }

    /// <summary>The node has no cluster yet, or has not opened its data.</summary>
    [JsonIgnore]
    public bool IsWaiting => Role == "waiting";

    [JsonIgnore]
    public bool IsLeader => Role == "leader";
}
