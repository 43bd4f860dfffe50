namespace Lutra.StateMachines;

/// <summary>
/// What the log since the last snapshot says for and against one copy. A snapshot replaces the results that all other copies have given,
/// so this decides which copy stores the next (docs/decisions/state-machines.md).
/// </summary>
internal sealed record Standing
{
    /// <summary>How many of the commands this process has submitted.</summary>
    public long OwnCommands { get; init; }

    /// <summary>Whether no other process has submitted more.</summary>
    public bool IsMainWriter { get; init; }

    /// <summary>Whether some commands came from a release before 0.8.0, which neither writes notes nor follows invitations.</summary>
    public bool HasOlderWriter { get; init; }

    /// <summary>Whether there is evidence that the state is not what the callers of other processes have seen.</summary>
    public bool IsKnownToDiffer { get; init; }

    /// <summary>An exception that its command's caller did not get; otherwise the oldest for which that is still unknown.</summary>
    public SuspectException? Suspect { get; init; }

    /// <summary>The position of the last invitation that includes this process.</summary>
    public long InvitedAt { get; init; }
}

/// <summary>What a command threw in this copy, although it is not known to have thrown for its caller.</summary>
/// <param name="Position">That of the command's batch.</param>
/// <param name="IsRefuted">Whether the caller is known to have got a result instead.</param>
internal sealed record SuspectException(long Position, Revision Revision, Exception Thrown, bool IsRefuted = false)
{
    public StateMachineException Describe()
    {
        var caller = IsRefuted ? "but not for its caller" : "and its submitter has not confirmed that it did so for the caller";
        return new($"A command of revision {Revision} threw in this copy, {caller}. {Thrown.GetType().Name}: {Thrown.Message}", Thrown);
    }
}
