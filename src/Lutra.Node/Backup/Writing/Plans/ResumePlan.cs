using Lutra.Node.Backup.Format;

namespace Lutra.Node.Backup.Writing.Plans;

/// <summary>Decides how a new writer continues the backup.</summary>
internal static class ResumePlan
{
    /// <param name="isEstablished">The cluster has had a restorable backup in this destination.</param>
    /// <param name="isLost">The other members do not find it either.</param>
    public static ResumeStep Next(FoundLog found, bool isEstablished, bool isLost) => found switch
    {
        FoundLog.None when isEstablished && !isLost => ResumeStep.ReportMissing,
        FoundLog.None => ResumeStep.Begin,
        FoundLog.OfOriginal or FoundLog.OtherHistory => ResumeStep.Branch,
        FoundLog.NotComparable => ResumeStep.Restart,
        FoundLog.NotDurable => ResumeStep.Wait,
        _ => ResumeStep.Continue,
    };

    /// <summary>The entry that this node must have to continue a log that ends at <paramref name="last"/>.</summary>
    public static long NeededIndex(long last, UInt128? link) => link == LogContent.UnknownLink ? last + 1 : last;

    /// <param name="link">The hash of the last entry in the destination; null if its object is corrupt.</param>
    /// <param name="own">The hash of this node's entry at <see cref="NeededIndex"/>. Empty: not durable yet; null: gone.</param>
    public static FoundLog Compare(UInt128? link, UInt128[]? own) => (link, own) switch
    {
        (null, _) or (_, null) => FoundLog.NotComparable,
        _ when link == LogContent.UnknownLink => FoundLog.SameHistory,
        (_, [var hash]) => hash == link ? FoundLog.SameHistory : FoundLog.OtherHistory,
        _ => FoundLog.NotDurable,
    };
}

/// <summary>How the log in the destination relates to this node's.</summary>
internal enum FoundLog
{
    None,

    SameHistory,

    /// <summary>It has entries that this cluster does not have.</summary>
    OtherHistory,

    /// <summary>This node has moved, so it may be a copy of one that still writes this log.</summary>
    OfOriginal,

    /// <summary>Its last object is corrupt, or this node has truncated its own log beyond it.</summary>
    NotComparable,

    /// <summary>Its last entry is not durable on this node yet.</summary>
    NotDurable,
}

internal enum ResumeStep
{
    Continue,

    /// <summary>Try again in the next round.</summary>
    Wait,

    /// <summary>Leave the backup to the members that may find it.</summary>
    ReportMissing,

    /// <summary>Start the log of an empty timeline.</summary>
    Begin,

    /// <summary>Start a log after a gap in the same timeline.</summary>
    Restart,

    /// <summary>Start another timeline.</summary>
    Branch,
}
