namespace Lutra.StateMachines;

/// <summary>What a writer tells the other copies in a record without a command (docs/formats.md). Notes never change the state.</summary>
internal readonly record struct LogNote(NoteKind Kind, long Value)
{
    // More than the commands that fit into a batch.
    private const long IdsPerBatch = 100_000;

    /// <summary>Identifies a command by the position of its batch and its index there. Ids rise with the log.</summary>
    public static long CommandId(long position, int index) => (position * IdsPerBatch) + index;

    public static long PositionOf(long commandId) => commandId / IdsPerBatch;
}

internal enum NoteKind
{
    None = 0,

    /// <summary>The command with this id threw for its caller.</summary>
    Threw = 1,

    /// <summary>No other command of this writer did, up to this position. Every batch has this note.</summary>
    ReportedThrough = 2,

    /// <summary>A writer with more than this weight should store a snapshot now.</summary>
    Invitation = 3,

    /// <summary>This writer is in doubt, for this <see cref="WriterDoubt"/>.</summary>
    InDoubt = 4,
}

internal enum WriterDoubt
{
    Unconfirmed = 1,
    Refuted = 2,
}
