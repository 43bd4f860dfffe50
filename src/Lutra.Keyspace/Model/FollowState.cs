using Lutra.Keyspace.Commands;

namespace Lutra.Keyspace.Model;

/// <summary>The numbers are stored in the tables and in the log. See <c>docs/design/decisions/following.md</c>.</summary>
internal enum FollowPhase : byte
{
    /// <summary>A snapshot of the source is being loaded. Readers see the revision before it.</summary>
    Copying = 1,

    Following = 2,

    /// <summary>The source has lost or rewritten revisions that this cluster has, and cannot save. Nothing is applied.</summary>
    Diverged = 3,

    /// <summary>A takeover has begun, so the source may be frozen.</summary>
    Freezing = 4,

    /// <summary>A takeover was aborted, and the source may still be frozen.</summary>
    Thawing = 5,

    /// <summary>This cluster accepts writes. No phase follows.</summary>
    TakenOver = 6,
}

/// <summary>What a cluster that follows another store, or has taken over from it, knows of that store. Replicated.</summary>
/// <param name="Source">The endpoints of the source, for messages.</param>
/// <param name="SourceCluster">The cluster id of the source whose revisions are applied.</param>
/// <param name="Fence">
/// The member id of the alarm that freezes the source. The upper half identifies this cluster, and the lower half counts its takeovers.
/// </param>
internal sealed record FollowState(FollowPhase Phase, string Source, ulong SourceCluster, ulong Fence)
{
    /// <summary>The log index of the last <see cref="AttachCommand"/>. Commands of earlier sessions are refused.</summary>
    public ulong Session { get; init; }

    /// <summary>Why the cluster copies again, has diverged, or has aborted its last takeover; otherwise empty.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Null unless the tables have versions above the store's revision.</summary>
    public StagedChanges? Staged { get; init; }

    /// <summary>False during the first copy, and during the one after a <see cref="DiscardCommand"/>.</summary>
    public bool HasCopy { get; init; }

    /// <summary>
    /// The revision of the empty record with which a restore has raised the source's revision; 0 if there is none. etcd hashes it for good.
    /// </summary>
    public long RaisedTo { get; init; }

    /// <summary>The log index of the last <see cref="RequestComparisonCommand"/>.</summary>
    public ulong ComparisonRequest { get; init; }

    public SourceComparison? LastComparison { get; init; }

    public SourceComparison? LastEqual { get; init; }

    /// <summary>The last revision that was applied from the source; 0 before the takeover.</summary>
    public long FinalRevision { get; init; }

    /// <summary>The takeover did not wait for the source.</summary>
    public bool IsForced { get; init; }

    public bool IsReadOnly => Phase != FollowPhase.TakenOver;

    /// <summary>Whether the store has the source's history, up to its own revision, and is applying the rest.</summary>
    public bool IsStreaming => Phase is FollowPhase.Following or FollowPhase.Freezing or FollowPhase.Thawing;

    public bool IsComparisonRequested => ComparisonRequest > ((LastComparison ?? LastEqual)?.Request ?? 0);

    /// <summary>The revision of the source up to which all changes are in the tables.</summary>
    public long CompleteAt(long storeRevision) => Staged?.Complete ?? storeRevision;

    /// <summary>Whether this cluster raised the alarm, in any takeover.</summary>
    public bool Owns(ulong alarmMember) => alarmMember >> 32 == Fence >> 32;

    /// <summary>Whether this cluster raised the alarm in a takeover that was aborted.</summary>
    public bool HasAbandoned(ulong alarmMember) =>
        Owns(alarmMember) && (Phase is FollowPhase.Freezing or FollowPhase.TakenOver ? alarmMember < Fence : alarmMember <= Fence);

    /// <summary>Throws <see cref="LutraException"/> if the store follows another and has no complete revision of it.</summary>
    public void RequireCopy()
    {
        if (!HasCopy)
            throw new LutraException(LutraError.Unavailable, "At this point the cluster is in the middle of copying its source.");
    }

    public static Refusal RefusalOfWrites(string source) => new(
        LutraError.ReadOnly,
        $"This cluster follows {source} and is read-only. Nothing was changed. Write to the source, or run 'lutra follow takeover'.");
}

/// <summary>Changes that are in the tables above the store's revision, where readers do not see them.</summary>
/// <param name="Complete">The last revision that is staged completely.</param>
/// <param name="Keys">Created minus deleted keys.</param>
internal readonly record struct StagedChanges(long Complete, long Keys);

/// <summary>The numbers are stored in the tables and in the log.</summary>
internal enum ComparisonOutcome : byte
{
    Equal = 1,

    /// <summary>The hashes differ, but all keys are equal at the revision.</summary>
    HistoryDiffers = 2,

    KeysDiffer = 3,

    /// <summary>After a takeover: the final revision was compacted before it could be compared.</summary>
    Missed = 4,
}

/// <summary>The result of comparing <c>HashKV</c> with the source.</summary>
/// <param name="Hash">The source's hash.</param>
/// <param name="Key">The first key that differs; empty if there is none, or if it is unknown.</param>
internal sealed record SourceComparison(ComparisonOutcome Outcome, long Revision, uint Hash, ReadOnlyMemory<byte> Key)
{
    /// <summary>The <see cref="FollowState.ComparisonRequest"/> when the comparison began.</summary>
    public ulong Request { get; init; }

    /// <summary>It began after the takeover.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The log's time when the result was stored, in Unix milliseconds.</summary>
    public long TimeMillis { get; init; }
}
