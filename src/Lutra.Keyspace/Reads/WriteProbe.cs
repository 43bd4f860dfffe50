using Lutra.Keyspace.Commands;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Keyspace;

/// <summary>
/// Reads the keys that a write may need, in both branches, to find damage while the write can still be refused. Once it is in the log,
/// a node that cannot read them cannot go on.
/// </summary>
internal static class WriteProbe
{
    // Ranges are probed on the caller's thread, so only this far unless damage is known.
    private const long Budget = 1024;

    /// <exception cref="DamagedFileException">Some of them are damaged.</exception>
    public static void Read(TableView view, Command command, string? idempotencyKey, bool isDamageKnown, string? user = null)
    {
        if (idempotencyKey is not null)
        {
            view.TryGet(IdempotencyRecord.KeyOf(idempotencyKey, user: null), ulong.MaxValue, out _, out _);
            if (user is not null)
                view.TryGet(IdempotencyRecord.KeyOf(idempotencyKey, user), ulong.MaxValue, out _, out _);
        }

        var budget = isDamageKnown ? long.MaxValue : Budget;

        // The applier executes the reads of a transaction only to store their result.
        if (command is WriteCommand write)
            Read(view, write.Operation, withReads: isDamageKnown || idempotencyKey is not null, ref budget);
    }

    /// <param name="budget">For all ranges together, in units of <see cref="LiveKeyCursor.Budget"/>.</param>
    private static void Read(TableView view, Operation operation, bool withReads, ref long budget)
    {
        switch (operation)
        {
            case PutOperation put:
                Read(view, KeyRange.Single(put.Key), put.IgnoreValue || put.ReturnPrevious, ref budget);
                break;
            case DeleteOperation delete:
                Read(view, delete.Range, delete.ReturnPrevious, ref budget);
                break;
            case RangeOperation range when withReads:
                Read(view, range.Range, !range.KeysOnly && !range.CountOnly, ref budget, range.Revision.Value);
                break;
            case TransactionOperation transaction:
                foreach (var compare in transaction.Compares)
                    Read(view, compare.Range, compare.Target == CompareTarget.Value, ref budget);
                foreach (var inner in transaction.Then)
                    Read(view, inner, withReads, ref budget);
                foreach (var inner in transaction.Else)
                    Read(view, inner, withReads, ref budget);
                break;
        }
    }

    private static void Read(TableView view, KeyRange range, bool withValue, ref long budget, long revision = 0)
    {
        revision = revision > 0 ? revision : long.MaxValue;
        if (range.IsSingleKey)
        {
            view.TryGet([TableKeys.User, .. range.From.Span], (ulong)revision, withValue ? ValuePart.All : ValuePart.Head, out _, out _);
            return;
        }

        var walk = new LiveKeyCursor(view, range, revision) { Budget = budget };
        while (walk.MoveNext(withValue))
        {
            // Reading verifies the checksums.
        }

        budget = walk.Budget;
    }
}
