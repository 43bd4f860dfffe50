using System.Diagnostics.CodeAnalysis;

namespace Lutra.Raft;

/// <summary>
/// Raft's rules are violated: by a bug, another cluster or a damaged disk. The node must stop, and later results of the core are
/// meaningless.
/// </summary>
public sealed class InvariantBrokenException(string message) : Exception(message)
{
    /// <summary>The leader lacks an entry that is committed at this node, so a majority has lost data.</summary>
    public bool IsCommittedEntryContradicted { get; internal init; }
}

/// <summary>Also checked in release builds, because stopping is better than continuing with a wrong state.</summary>
internal static class Invariant
{
    public static void Holds([DoesNotReturnIf(false)] bool condition, string rule)
    {
        if (!condition)
            throw new InvariantBrokenException(rule);
    }
}
