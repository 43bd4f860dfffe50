namespace Lutra.Recipes.StateMachines.Log;

/// <summary>What a writer tells the other copies in a record without a command (docs/formats.md). Notes never change the state.</summary>
internal readonly record struct LogNote(NoteKind Kind, long Value)
{
    /// <summary>Keeps hosts of 0.8.0 from comparing the exceptions of this batch.</summary>
    public static readonly LogNote InDoubt = new(NoteKind.InDoubt, 2);

    /// <summary>Hosts of 0.8.0 follow it whatever their weight, and so also if they have been quiet.</summary>
    public static readonly LogNote Invitation = new(NoteKind.Invitation, -1);

    public static readonly LogNote RollCall = new(NoteKind.RollCall, 0);

    // More than the commands that fit into a batch.
    private const long IdsPerBatch = 100_000;

    /// <summary>Identifies a command by the position of its batch and its index there. Ids rise with the log.</summary>
    public static long CommandId(long position, int index) => (position * IdsPerBatch) + index;

    /// <summary>The highest id that a command at this position can have.</summary>
    public static long LastIdAt(long position) => CommandId(position + 1, 0) - 1;
}

internal enum NoteKind
{
    None = 0,

    /// <summary>The command with this id threw for its caller.</summary>
    Threw = 1,

    /// <summary>No other command of this writer did, up to this position. Every batch has this note.</summary>
    ReportedThrough = 2,

    /// <summary>The earlier processes should answer, and their senior store a snapshot now. The value is a weight, for 0.8.0.</summary>
    Invitation = 3,

    /// <summary>This writer is in doubt. Only 0.8.0 reads it.</summary>
    InDoubt = 4,

    /// <summary>This writer's <see cref="Rank"/>. Every batch has this note.</summary>
    Age = 5,

    /// <summary>The earlier processes should answer.</summary>
    RollCall = 6,
}
