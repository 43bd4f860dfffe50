using Lutra.Node.Replica.Agreement;

namespace Lutra.Node.Backup.Writing.Plans;

/// <summary>The transitions between the states of a <see cref="LogShipper"/>.</summary>
internal static class WriterStates
{
    public static WriterState Next(WriterState state, WriterEvent happened) => (state, happened) switch
    {
        (WriterState.Uploading, WriterEvent.StillChosen) => WriterState.Uploading,
        (_, WriterEvent.Chosen or WriterEvent.StillChosen) => WriterState.TakingOver,
        (WriterState.TakingOver, WriterEvent.TookOver) => WriterState.Uploading,
        (WriterState.Uploading, WriterEvent.Interrupted) => WriterState.TakingOver,
        (WriterState.Uploading, WriterEvent.TargetReplaced) => WriterState.Finishing,
        (_, WriterEvent.NotChosen or WriterEvent.TargetReplaced) => WriterState.Watching,
        _ => state,
    };

    /// <summary>The event with which a round begins.</summary>
    /// <param name="outdatedTakeovers">What this many takeovers have found in the destination is no longer trusted.</param>
    public static WriterEvent EventOf(BackupRole role, ShippedLog log, int outdatedTakeovers) => role switch
    {
        { WriterTerm: { } term } when term == log.Term && log.Takeovers > outdatedTakeovers => WriterEvent.StillChosen,
        { WriterTerm: not null } => WriterEvent.Chosen,
        { HasOtherTarget: true } => WriterEvent.TargetReplaced,
        _ => WriterEvent.NotChosen,
    };
}

internal enum WriterState
{
    /// <summary>Not the writer. It looks how far the backup has come, and retains the rest of its log.</summary>
    Watching,

    /// <summary>The writer, but it must first find out where the log in the destination ends.</summary>
    TakingOver,

    /// <summary>The writer, and its log continues that in the destination.</summary>
    Uploading,

    /// <summary>It uploads once more, because the cluster's new backup may begin after the last upload to this one.</summary>
    Finishing,
}

internal enum WriterEvent
{
    /// <summary>It is the writer in a new term, or was asked to take over again.</summary>
    Chosen,

    /// <summary>It is the writer in the term of its last takeover.</summary>
    StillChosen,

    NotChosen,

    /// <summary>It is not the writer, and the cluster has another destination or key.</summary>
    TargetReplaced,

    TookOver,

    /// <summary>The destination failed, its log ends elsewhere than expected, or the next entries are gone from this node.</summary>
    Interrupted,
}
