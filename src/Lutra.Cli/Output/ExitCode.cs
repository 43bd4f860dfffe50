namespace Lutra.Cli.Output;

/// <summary>The exit codes of <c>lutra</c>. Scripts rely on them.</summary>
internal enum ExitCode
{
    Ok = 0,

    /// <summary>Any error without a code of its own.</summary>
    Error = 1,

    /// <summary>Invalid command line.</summary>
    Usage = 2,

    NotFound = 3,

    /// <summary>The compares of a transaction failed.</summary>
    CompareFailed = 4,

    /// <summary>Not done: there is no leader, no majority, or no node answers.</summary>
    Unavailable = 5,

    Denied = 6,

    /// <summary>The outcome is unknown: the request may or may not have been done.</summary>
    UnknownOutcome = 7,

    // The commands that run a program also return its exit code, so theirs are unusual or follow the shell.

    /// <summary>The program was not started, because the lock is held or cooling down. EX_TEMPFAIL of sysexits.h.</summary>
    LockBusy = 75,

    /// <summary>The lock was lost while the program ran.</summary>
    LockLost = 76,

    CannotExecute = 126,

    ProgramNotFound = 127,
}
