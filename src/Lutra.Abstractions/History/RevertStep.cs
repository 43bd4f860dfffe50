using Lutra.Abstractions.Keys;

namespace Lutra.Abstractions.History;

/// <summary>To whom an undo or a revert leaves a key.</summary>
internal enum KeyOwner
{
    Lock,

    /// <summary>The key is now a service's record, which may be newer than the accident.</summary>
    Service,

    /// <summary>The owner of its lease, in a revert.</summary>
    Lease,
}

/// <summary>What a revert or an undo does with one key.</summary>
/// <param name="Difference">The key as it should be again, and as the accident left it.</param>
/// <param name="ModRevision">That of the key when the step was decided; 0 if it did not exist.</param>
internal readonly record struct RevertStep(KeyDifference Difference, UndoAction Action, long ModRevision)
{
    /// <inheritdoc cref="KeyRevert.StateMachine"/>
    public string? StateMachine { get; init; }

    /// <summary>The revision to undo has created the key as a record, and the key still has that content.</summary>
    private bool IsNewRecord { get; init; }

    public bool IsWrite => Action is UndoAction.Restore or UndoAction.RestoreWithoutLease or UndoAction.Delete;

    public static bool HaveSameContent(KeyValue? left, KeyValue? right) => left is null || right is null
        ? left is null && right is null
        : left.Lease == right.Lease && left.Value.Span.SequenceEqual(right.Value.Span);

    /// <summary>Null if the key may be written, as a missing record may. A lock's key would stop a job if it were revived.</summary>
    public static KeyOwner? OwnerOf(KeyDifference difference, bool isRevert) => (KindOf(difference.Before), KindOf(difference.After)) switch
    {
        (KeyKind.Lock, _) or (_, KeyKind.Lock) => KeyOwner.Lock,
        (_, KeyKind.Record) => KeyOwner.Service,
        _ => isRevert && difference.After is { Lease: not 0 } ? KeyOwner.Lease : null,
    };

    /// <summary>Refuses the steps of a page that belong to a state machine, with an action that clients of all releases know.</summary>
    public static RevertStep[] LeaveOutMachines(IEnumerable<RevertStep> page)
    {
        var (steps, machines) = (page.ToList(), new HashSet<string>(StringComparer.Ordinal));

        // The proof for a head or a tail may be a later key.
        steps.ForEach(step => MachineOf(step));
        return
        [
            .. steps.Select(step =>
                MachineOf(step) is { } prefix ? step with { Action = UndoAction.ChangedSince, StateMachine = prefix } : step),
        ];

        string? MachineOf(RevertStep step) => ((KeyValue?[])[step.Difference.Before, step.Difference.After]).OfType<KeyValue>()
            .Select(key => KeyKinds.MachineOf(key, machines)).FirstOrDefault(static prefix => prefix is not null);
    }

    /// <summary>Lets an undo delete a record that its revision has moved, if the same page brings it back under its old name.</summary>
    public static IEnumerable<RevertStep> MoveRecordsBack(IReadOnlyList<RevertStep> page)
    {
        var returning = page
            .Where(static step => step is { Difference.After: null, Action: UndoAction.Restore or UndoAction.AlreadyUndone })
            .Select(static step => step.Difference.Before).OfType<KeyValue>().ToList();
        return page.Select(step => step.IsNewRecord && returning.Exists(old => HaveSameContent(old, step.Difference.After))
            ? step with { Action = UndoAction.Delete }
            : step);
    }

    /// <summary>
    /// Decides a step of a revert. Any later write wins, even one of the same value. An owned key counts as changed since, which is an
    /// action that clients of all releases know.
    /// </summary>
    /// <param name="now">The key's newest version; null if it does not exist.</param>
    /// <param name="hasLeaseEnded">Whether the earlier version had a lease that has ended.</param>
    public static RevertStep OfRevert(KeyDifference difference, KeyValue? now, bool hasLeaseEnded, bool dropsEndedLeases)
    {
        var mayWrite = now?.ModRevision == difference.After?.ModRevision && OwnerOf(difference, isRevert: true) is null;
        return Decide(difference, now, mayWrite, hasLeaseEnded, dropsEndedLeases);
    }

    /// <summary>Decides a step of an undo. Later writes that were undone do not count, so revisions can be undone newest first.</summary>
    /// <inheritdoc cref="OfRevert" path="/param"/>
    public static RevertStep OfUndo(KeyDifference difference, KeyValue? now, bool hasLeaseEnded, bool dropsEndedLeases)
    {
        var (isUnchanged, owner) = (HaveSameContent(now, difference.After), OwnerOf(difference, isRevert: false));
        return Decide(difference, now, isUnchanged && owner is null, hasLeaseEnded, dropsEndedLeases) with
        {
            IsNewRecord = isUnchanged && owner == KeyOwner.Service && difference.Before is null,
        };
    }

    public static UndoAction WithEndedLease(bool dropsEndedLeases) =>
        dropsEndedLeases ? UndoAction.RestoreWithoutLease : UndoAction.LeaseEnded;

    public KeyRevert ToResult() => new(Difference, Action) { StateMachine = StateMachine };

    private static KeyKind? KindOf(KeyValue? key) => key is null ? null : KeyKinds.Of(key);

    private static RevertStep Decide(KeyDifference difference, KeyValue? now, bool mayWrite, bool hasLeaseEnded, bool dropsEndedLeases)
    {
        var wanted = hasLeaseEnded && difference.Before is { } leased ? leased with { Lease = 0 } : difference.Before;
        var action = HaveSameContent(now, wanted) ? UndoAction.AlreadyUndone
            : !mayWrite ? UndoAction.ChangedSince
            : wanted is null ? UndoAction.Delete
            : hasLeaseEnded ? WithEndedLease(dropsEndedLeases)
            : UndoAction.Restore;
        return new RevertStep(difference, action, now?.ModRevision.Value ?? 0);
    }
}
