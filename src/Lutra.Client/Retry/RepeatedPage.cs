using Lutra.Abstractions.History;
using Lutra.Recipes.History;

namespace Lutra.Client.Retry;

/// <summary>
/// Corrects a page of an undo or a revert that took several attempts. The last attempt takes the writes of an earlier one for somebody
/// else's: it reports their keys as already undone, or as changed since if the two attempts overlapped.
/// </summary>
internal static class RepeatedPage
{
    /// <summary>The action for each item, such that a key which got its former state after <paramref name="began"/> was written.</summary>
    public static async Task<UndoAction[]> ActionsAsync(
        ILutraClient store, Revision began, KeyRevert[] items, CancellationToken cancellationToken)
    {
        var reader = new RevertWriter(store, dropsEndedLeases: false);
        var actions = Array.ConvertAll(items, static item => item.Action);
        var skipped = Enumerable.Range(0, items.Length)
            .Where(at => items[at] is { Action: UndoAction.AlreadyUndone or UndoAction.ChangedSince, StateMachine: null });
        foreach (var batch in skipped.Chunk(LutraLimits.TransactionOperationsMax))
        {
            var keys = Array.ConvertAll(batch, at => items[at].Difference.Key);
            var earlier = await reader.ReadBatchAsync(keys, began, keysOnly: false, cancellationToken).ConfigureAwait(false);
            var current = await reader.ReadBatchAsync(keys, Revision.None, keysOnly: false, cancellationToken).ConfigureAwait(false);
            foreach (var (at, then, now) in batch.Zip(earlier, current))
            {
                if (!RevertStep.HaveSameContent(then, now))
                    actions[at] = WriteOf(items[at].Difference.Before, now) ?? actions[at];
            }
        }

        return actions;
    }

    private static UndoAction? WriteOf(KeyValue? wanted, KeyValue? now) => wanted switch
    {
        null when now is null => UndoAction.Delete,
        not null when RevertStep.HaveSameContent(now, wanted) => UndoAction.Restore,
        not null when RevertStep.HaveSameContent(now, wanted with { Lease = 0 }) => UndoAction.RestoreWithoutLease,
        _ => null,
    };
}
