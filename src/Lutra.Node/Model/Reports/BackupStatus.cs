namespace Lutra.Node.Model.Reports;

/// <summary>The state of continuous backup, as one node sees it.</summary>
/// <param name="Destination">The path or URL.</param>
/// <param name="Age">
/// The age of the newest restorable point: a restore may lack the writes of this period. It stays below about 2 seconds on the writer
/// and 28 on other nodes. While no such point is known, the time since the node started.
/// </param>
/// <param name="IsRestorable">Whether this node knows of a restorable point.</param>
internal sealed record BackupStatus(string Destination, TimeSpan Age, bool IsRestorable)
{
    /// <summary>Identifies the encryption key without revealing it; null: the backup is not encrypted.</summary>
    public string? KeyId { get; init; }

    /// <summary>The timeline in which the backup continues, as <c>lutra backup</c> names it; null: this node knows none.</summary>
    public string? Timeline { get; init; }

    /// <summary>This node's <see cref="BackupOptions.Retention"/>.</summary>
    public TimeSpan Retention { get; init; }

    /// <summary>This node writes the backup. That is the leader, unless its settings differ or its destination fails.</summary>
    public bool IsWriter { get; init; }

    /// <summary>The cluster has another destination, key or retention than this node, which therefore deletes nothing.</summary>
    public bool SettingsDiffer { get; init; }

    /// <summary>Why the last attempt to read or write the destination failed; null if it succeeded. It is retried.</summary>
    public string? Failure { get; init; }

    /// <summary>The bytes that this node has uploaded since it started.</summary>
    public long UploadedBytes { get; init; }

    /// <summary>The oldest restorable point. Only the writer knows this and the following properties.</summary>
    public DateTimeOffset? Oldest { get; init; }

    /// <summary>The periods within the retention that cannot be restored, oldest first.</summary>
    public IReadOnlyList<BackupGap> Gaps { get; init; } = [];

    /// <summary>
    /// The timelines in the destination that have another history of this cluster, from a copy or an older state of its data directories.
    /// Acknowledged ones are left out.
    /// </summary>
    public IReadOnlyList<string> OtherTimelines { get; init; } = [];

    /// <summary>A base copy is being written.</summary>
    public bool IsWritingBase { get; init; }

    /// <summary>When a scheduled verification last succeeded; null: never.</summary>
    public DateTimeOffset? Verified { get; init; }

    /// <summary>The first damage that this node's last scheduled verification found and nobody has acknowledged; null: none.</summary>
    public string? VerifyFailure { get; init; }

    /// <summary>Why the last attempt to verify ended without a result, such as an unreadable destination. It is retried soon.</summary>
    public string? VerifyInterruption { get; init; }
}

/// <summary>A period to which the store cannot be restored.</summary>
/// <param name="To">Null: the gap lasts until the next base copy is complete.</param>
internal sealed record BackupGap(DateTimeOffset From, DateTimeOffset? To)
{
    /// <summary>An operator knows of the gap (<c>lutra backup acknowledge</c>).</summary>
    public bool IsAcknowledged { get; init; }
}
