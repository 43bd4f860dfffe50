namespace Lutra.StateMachines;

/// <summary>
/// What the log since the last snapshot says for and against one copy. A snapshot replaces the results that all other copies have given,
/// so this decides which copy stores the next (docs/decisions/state-machines.md).
/// </summary>
internal sealed record Standing
{
    /// <summary>The ratio of two weights from which the lighter writer counts as having served only a few probes.</summary>
    public const int FarMore = 10;

    /// <summary>This process's share of <see cref="WriterWeights"/>; 0 if it has submitted nothing.</summary>
    public long Weight { get; init; }

    /// <summary>Whether no other process has more weight.</summary>
    public bool IsMainWriter { get; init; }

    /// <summary>Whether a writer with far more weight is in doubt. A wrong result of this copy can be the cause.</summary>
    public bool IsContested { get; init; }

    /// <summary>Whether some commands were already in the log when the copy was loaded.</summary>
    public bool HasReplayed { get; init; }

    /// <summary>Whether some commands came from a release before 0.8.0, which neither writes notes nor follows invitations.</summary>
    public bool HasOlderWriter { get; init; }

    /// <summary>Whether one of those commands threw here.</summary>
    public bool HasThrownForOlderWriter { get; init; }

    /// <summary>Whether a command threw for another process's caller, but not here.</summary>
    public bool HasMissedException { get; init; }

    /// <summary>Whether another process's command had data that this code lacks a property for.</summary>
    public bool HasIgnoredData { get; init; }

    /// <summary>Whether the copy differed from the last snapshot, and has since applied commands of other processes.</summary>
    public bool HasDiverged { get; init; }

    /// <summary>Whether the state may not be what other processes' callers have seen. That does not show which side is wrong.</summary>
    public bool IsKnownToDiffer => HasMissedException || HasIgnoredData || HasDiverged;

    /// <summary>An exception that its command's caller did not get; otherwise the oldest for which that is still unknown.</summary>
    public SuspectException? Suspect { get; init; }

    /// <summary>The position of the last invitation that includes this process; 0 if there is none that it may follow.</summary>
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
