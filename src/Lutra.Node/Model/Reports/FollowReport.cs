namespace Lutra.Node.Model.Reports;

/// <summary>
/// What a node knows about the store that its cluster follows. It is a section of the member's report and the body of
/// <c>GET /follow</c>, so a property is never renamed or removed, and any may be missing.
/// </summary>
internal sealed record FollowReport
{
    /// <summary>One of <see cref="FollowPhases"/>.</summary>
    public string Phase { get; set; } = "";

    public string Source { get; set; } = "";

    /// <summary>Whether this node was started with a source. Only such a node can read it.</summary>
    public bool Configured { get; set; }

    /// <summary>Why the cluster copies again, has diverged, or has aborted its last takeover.</summary>
    public string? Reason { get; set; }

    public long Revision { get; set; }

    /// <summary>When the cluster applied that revision.</summary>
    public DateTimeOffset? Applied { get; set; }

    /// <summary>The newest revision that this node has seen at the source.</summary>
    public long? SourceRevision { get; set; }

    /// <summary>This node has everything that the source had this long ago. Null while it has no copy.</summary>
    public TimeSpan? Lag { get; set; }

    /// <summary>Why this node cannot read the source or apply its changes; after a takeover, why it cannot check it.</summary>
    public string? Failure { get; set; }

    /// <summary>Leader only: the step of a running copy, and how much of that is done.</summary>
    public string? CopyStep { get; set; }

    public int? CopyPercent { get; set; }

    /// <summary>What would stop a takeover or fail clients after it, as sentences. Before the takeover only the leader knows.</summary>
    public string[] Obstacles { get; set; } = [];

    /// <summary>The name by which a frozen source knows this cluster: the first half of its alarm's member id.</summary>
    public string? StandbyId { get; set; }

    /// <summary>How this node is more open than the source, and what to do about it.</summary>
    public string? Exposure { get; set; }

    /// <summary>Leader only: the last scheduled comparison was skipped, because it would have stalled the source.</summary>
    public bool ComparisonSkipped { get; set; }

    /// <summary>Leader only: whether a member of the source answered at its own address, at the last requested comparison.</summary>
    public bool? MembersAnswer { get; set; }

    /// <summary>Whether the cluster has ever discarded a copy, because the source had lost revisions of it.</summary>
    public bool Discarded { get; set; }

    /// <summary>The number of the last request for a comparison.</summary>
    public ulong ComparisonRequest { get; set; }

    public ReportedComparison? LastComparison { get; set; }

    public ReportedComparison? LastEqual { get; set; }

    /// <summary>
    /// Whether another cluster answers at the source's addresses, apart from this one. Before a takeover it is null while none answers.
    /// </summary>
    public bool? SourceReplaced { get; set; }

    /// <summary>The source has authentication, and is a release of etcd that lets any client change users while it is frozen.</summary>
    public bool FreezeExposesUsers { get; set; }

    /// <summary>After a takeover, like the rest: the last revision that was applied from the source.</summary>
    public long? FinalRevision { get; set; }

    public bool Forced { get; set; }

    /// <summary>Whether a member of the source still responds. Null until this node has asked.</summary>
    public bool? SourceAnswers { get; set; }

    public bool? SourceFrozen { get; set; }
}

internal sealed record ReportedComparison
{
    /// <summary>One of <see cref="ComparisonOutcomes"/>.</summary>
    public string Outcome { get; set; } = "";

    public long Revision { get; set; }

    public uint Hash { get; set; }

    public DateTimeOffset Time { get; set; }

    /// <summary>The first key that differs, in Base64. Only for root.</summary>
    public byte[]? Key { get; set; }

    /// <summary>The last request for a comparison before this one began.</summary>
    public ulong Request { get; set; }

    /// <summary>It was made after the takeover, at the final revision.</summary>
    public bool Final { get; set; }
}

internal static class FollowPhases
{
    /// <summary>The node has a source, and the empty cluster has not reached it yet.</summary>
    public const string Connecting = "connecting";

    /// <summary>The node has a source, but the cluster has data of its own.</summary>
    public const string Refused = "refused";

    public const string Copying = "copying";
    public const string Following = "following";
    public const string Diverged = "diverged";
    public const string Freezing = "freezing";
    public const string Thawing = "thawing";
    public const string TakenOver = "taken_over";
}

internal static class ComparisonOutcomes
{
    public const string Equal = "equal";
    public const string HistoryDiffers = "history_differs";
    public const string KeysDiffer = "keys_differ";
    public const string Missed = "missed";
}
