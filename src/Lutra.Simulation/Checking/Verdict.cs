namespace Lutra.Simulation.Checking;

internal enum VerdictKind
{
    /// <summary>Some order explains every response and agrees with real time.</summary>
    Linearizable,

    /// <summary>No such order exists.</summary>
    NotLinearizable,

    /// <summary>The search ran out of steps. Never counts as a success.</summary>
    Undecided,
}

/// <param name="LongestOrder">The longest order that was found, as indexes into the history.</param>
/// <param name="Unexplained">If there is no order: the index of the first operation that fits nowhere after the longest one.</param>
internal sealed record Verdict(VerdictKind Kind, IReadOnlyList<int> LongestOrder, int? Unexplained);
