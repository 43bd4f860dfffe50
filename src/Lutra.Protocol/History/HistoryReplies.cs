using Lutra.Protocol.Keys;

namespace Lutra.Protocol.History;

/// <summary>A page of changes, or of what an undo did with them.</summary>
/// <param name="Revision">The last revision that the request covers; of an undo, the store's revision after it.</param>
/// <param name="CompactRevision">The oldest retained revision; 0 if nothing was compacted.</param>
/// <param name="Next">The parameter <c>page</c> of the next request; absent at the end.</param>
internal sealed record HistoryReply(long Revision, long CompactRevision, IReadOnlyList<ChangeReply> Changes, string? Next = null);

/// <param name="Type">One of <see cref="HistoryNames.Types"/>.</param>
/// <param name="Kv">The key after the change; for a deletion only its name and revision.</param>
/// <param name="Time">In UTC.</param>
/// <param name="Undo">In the response to an undo, one of <see cref="HistoryNames.UndoActions"/>.</param>
internal sealed record ChangeReply(
    long Revision, string Type, KeyValueBody Kv, KeyValueBody? Previous = null, DateTime? Time = null, string? User = null,
    string? Undo = null)
{
    /// <summary>The prefix of the state machine for which an undo has left the key out.</summary>
    public string? StateMachine { get; init; }

    /// <summary>One of <see cref="HistoryNames.Owners"/>, if an undo leaves the key to it.</summary>
    public string? Owner { get; init; }
}

/// <summary>A page of keys that differ between <paramref name="FromRevision"/> and <paramref name="Revision"/>.</summary>
internal sealed record DiffReply(long FromRevision, long Revision, long CompactRevision, IReadOnlyList<DifferenceReply> Differences, string? Next = null);

/// <summary>A key at both revisions; absent where it did not exist.</summary>
internal sealed record DifferenceReply(KeyValueBody? Before = null, KeyValueBody? After = null)
{
    /// <summary>In the response to a revert, one of <see cref="HistoryNames.UndoActions"/>.</summary>
    public string? Action { get; init; }

    /// <summary>The prefix of the state machine for which a revert has left the key out.</summary>
    public string? StateMachine { get; init; }

    /// <summary>One of <see cref="HistoryNames.Owners"/>, if a revert has left the key to it.</summary>
    public string? Owner { get; init; }
}

/// <summary>The revision that was current at a time.</summary>
internal sealed record RevisionReply(long Revision);

/// <summary>The names of the members of three enums, in their order.</summary>
internal static class HistoryNames
{
    /// <summary>Of <c>ChangeKind</c>.</summary>
    public static IReadOnlyList<string> Types { get; } = ["put", "delete", "lease_revoked", "lease_expired"];

    /// <summary>Of <c>KeyOwner</c>.</summary>
    public static IReadOnlyList<string> Owners { get; } = ["lock", "service", "lease"];

    /// <summary>Of <c>UndoAction</c>.</summary>
    public static IReadOnlyList<string> UndoActions { get; } = ["restore", "restore_without_lease", "delete", "already_undone", "changed_since", "lease_ended"];
}
