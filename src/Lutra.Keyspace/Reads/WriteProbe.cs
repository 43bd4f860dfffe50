using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Files;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>
/// Reads the keys that a write may need, in both branches, to find damage while the write can still be refused. Once it is in the log,
/// a node that cannot read them cannot go on.
/// </summary>
internal static class WriteProbe
{
    // Ranges are probed on the caller's thread, so only this far unless damage is known or they are deleted.
    private const long Budget = 1024;

    /// <param name="view">Becomes <see cref="TableView.Renewable"/>.</param>
    /// <exception cref="DamagedFileException">Some of them are damaged.</exception>
    public static void Read(TableView view, Command command, string? idempotencyKey, bool isDamageKnown, string? user = null)
    {
        view.Renewable();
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
        else if (command is RevokeLeaseCommand revoke && LeaseReader.Find(view, revoke.Lease) is not null)
            _ = LeaseReader.KeysOf(view, revoke.Lease).Count();
    }

    /// <param name="budget">For all ranges together, in units of <see cref="LiveKeyCursor.Budget"/>.</param>
    private static void Read(TableView view, Operation operation, bool withReads, ref long budget)
    {
        view.RenewIfDue();
        switch (operation)
        {
            case PutOperation put:
                if (ReadKey(view, put.Key.Span, put.IgnoreValue || put.ReturnPrevious) is var lease && lease != put.Lease)
                    ReadDetached(view, lease);
                break;
            case DeleteOperation { Range.IsSingleKey: true } delete:
                ReadDetached(view, ReadKey(view, delete.Range.From.Span, delete.ReturnPrevious));
                break;
            case DeleteOperation delete:
                ReadDeleted(view, delete.Range);
                if (delete.ReturnPrevious)
                    Read(view, delete.Range, withValue: true, ref budget);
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
        view.RenewIfDue();
        revision = revision > 0 ? revision : long.MaxValue;
        if (range.IsSingleKey)
        {
            ReadKey(view, range.From.Span, withValue, revision);
            return;
        }

        var walk = new LiveKeyCursor(view, range, revision) { Budget = budget };
        while (walk.MoveNext(withValue))
        {
            // Reading verifies the checksums.
        }

        budget = walk.Budget;
    }

    /// <returns>The lease of the key; 0 if none.</returns>
    public static long ReadKey(TableView view, ReadOnlySpan<byte> key, bool withValue, long revision = long.MaxValue) =>
        view.TryGet([TableKeys.User, .. key], (ulong)revision, withValue ? ValuePart.All : ValuePart.Head, out var version, out var value)
            ? KeyVersion.Read(version, value, ValuePart.Head).Lease
            : 0;

    private static void ReadDeleted(TableView view, KeyRange range)
    {
        var needsLease = LeaseReader.MayHaveKeys(view);
        var walk = new LiveKeyCursor(view, range, long.MaxValue);
        var leases = new LeaseSet();
        while (needsLease ? walk.MoveNext(withValue: false) : walk.MoveNextKey())
        {
            if (needsLease && walk.Version.Lease != 0)
                leases.Add(walk.Version.Lease);
        }

        // In the order of the keys, each lease would cost a block.
        var attachments = view.OpenKeys();
        while (!leases.IsEmpty)
        {
            view.RenewIfDue();
            ReadDetached(view, leases.RemoveFirst(), attachments);
        }
    }

    /// <summary>A bound lease that loses a key is searched for another one.</summary>
    private static void ReadDetached(TableView view, long lease, KeyCursor? attachments = null)
    {
        if (lease != 0 && LeaseReader.Find(view, lease) is { IsBound: true })
            _ = LeaseReader.KeysOf(attachments ?? view.OpenKeys(), lease).ElementAtOrDefault(1);
    }
}
