using Lutra.Abstractions.Keys;

namespace Lutra.Abstractions.History;

/// <summary>What a revert or an undo does with one key.</summary>
/// <param name="Difference">The key as it should be again, and as the accident left it.</param>
/// <param name="ModRevision">That of the key when the step was decided; 0 if it did not exist.</param>
internal readonly record struct RevertStep(KeyDifference Difference, UndoAction Action, long ModRevision)
{
    /// <inheritdoc cref="KeyRevert.StateMachine"/>
    public string? StateMachine { get; init; }

    public bool IsWrite => Action is UndoAction.Restore or UndoAction.RestoreWithoutLease or UndoAction.Delete;

    public static bool HaveSameContent(KeyValue? left, KeyValue? right) => left is null || right is null
        ? left is null && right is null
        : left.Lease == right.Lease && left.Value.Span.SequenceEqual(right.Value.Span);

    /// <summary>Whether a revert would take a key from the owner of its lease, or revive a key of a lock.</summary>
    public static bool IsOwned(KeyDifference difference) =>
        difference.After is { Lease: not 0 } || KeyClassifier.IsOfLock(difference.Before);

    /// <summary>
    /// Decides a step of a revert. Any later write wins, even one of the same value. An owned key counts as changed since, which is an
    /// action that clients of all releases know.
    /// </summary>
    /// <param name="now">The key's newest version; null if it does not exist.</param>
    /// <param name="hasLeaseEnded">Whether the earlier version had a lease that has ended.</param>
    public static RevertStep OfRevert(KeyDifference difference, KeyValue? now, bool hasLeaseEnded, bool dropsEndedLeases) =>
        Decide(difference, now, now?.ModRevision == difference.After?.ModRevision && !IsOwned(difference), hasLeaseEnded, dropsEndedLeases);

    /// <summary>Decides a step of an undo. Later writes that were undone do not count, so revisions can be undone newest first.</summary>
    /// <inheritdoc cref="OfRevert" path="/param"/>
    public static RevertStep OfUndo(KeyDifference difference, KeyValue? now, bool hasLeaseEnded, bool dropsEndedLeases) =>
        Decide(difference, now, isUntouched: HaveSameContent(now, difference.After), hasLeaseEnded, dropsEndedLeases);

    public static UndoAction WithEndedLease(bool dropsEndedLeases) =>
        dropsEndedLeases ? UndoAction.RestoreWithoutLease : UndoAction.LeaseEnded;

    public KeyRevert ToResult() => new(Difference, Action) { StateMachine = StateMachine };

    private static RevertStep Decide(KeyDifference difference, KeyValue? now, bool isUntouched, bool hasLeaseEnded, bool dropsEndedLeases)
    {
        var wanted = hasLeaseEnded && difference.Before is { } leased ? leased with { Lease = 0 } : difference.Before;
        var action = HaveSameContent(now, wanted) ? UndoAction.AlreadyUndone
            : !isUntouched ? UndoAction.ChangedSince
            : wanted is null ? UndoAction.Delete
            : hasLeaseEnded ? WithEndedLease(dropsEndedLeases)
            : UndoAction.Restore;
        return new RevertStep(difference, action, now?.ModRevision.Value ?? 0);
    }
}
