namespace Lutra.Raft;

/// <summary>
/// An index with the term of its entry. Two logs with the same position are equal up to it (log matching, Raft paper, section 5.3).
/// </summary>
public readonly record struct LogPosition(LogIndex Index, Term Term)
{
    /// <summary>Before the first entry of every log.</summary>
    public static readonly LogPosition Zero;

    public override string ToString() => $"{Index}@{Term}";

    /// <summary>
    /// Whether a log that ends here is at least as up to date as one that ends with <paramref name="other"/>: the later last term wins,
    /// then the longer log (Raft paper, section 5.4.1; pitfall E03).
    /// </summary>
    public bool IsAtLeastAsCompleteAs(LogPosition other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
