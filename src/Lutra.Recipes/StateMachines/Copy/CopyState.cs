namespace Lutra.Recipes.StateMachines.Copy;

/// <summary>What one process's copy of a state machine may do now. <see cref="CopyStatus.State"/> derives it.</summary>
internal enum CopyState
{
    /// <summary>It reads a snapshot and replays the log: at its start, after a gap, and to adopt a snapshot. Calls wait.</summary>
    Loading,

    /// <summary>It cannot go on, or was disposed. Calls fail, and it answers no other process.</summary>
    Failed,

    /// <summary>No process that submitted its first command earlier is running. It stores the snapshots.</summary>
    Senior,

    /// <summary>An earlier process may be running. It invites those when a snapshot is due, and becomes senior if none answers.</summary>
    Junior,

    /// <summary>
    /// It has thrown on an earlier process's command, whose caller got a result. It comes after all others, and stores a snapshot only
    /// when one is overdue. This ends with a snapshot that contains the command.
    /// </summary>
    InDoubt,

    /// <summary>Its process is stopping, and has handed its place to the next.</summary>
    Leaving,
}
