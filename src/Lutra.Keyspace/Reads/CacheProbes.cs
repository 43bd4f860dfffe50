using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Ahead;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Reads;

/// <summary>Predicts the reads of commands and events for <see cref="ReadAhead"/>. A wrong prediction only costs time.</summary>
internal static class CacheProbes
{
    /// <summary>Covers both branches of a transaction, and the start of each range.</summary>
    /// <param name="recent">What the applier knows of a key without the tables; null if nothing.</param>
    public static IEnumerable<CacheProbe> Of(Command command, Func<ReadOnlyMemory<byte>, LiveKey?> recent) => command switch
    {
        WriteCommand write => Of(write.Operation, recent),
        RevokeLeaseCommand revoke => [OfRevocation(revoke.Lease)],
        CheckpointLeasesCommand checkpoint => checkpoint.Leases.Select(each => (CacheProbe)(view => FindLease(view, each.Lease))),
        ChangesCommand copied => copied.Changes.Select(change => OfKey(change.Key.Span, long.MaxValue, ValuePart.Head)),
        _ => [],
    };

    /// <summary>The reads of <see cref="WriteProbe"/>. Unlike the applier, it reads the previous values that a write returns.</summary>
    public static IEnumerable<CacheProbe> OfCheck(Operation operation) => Of(operation, static _ => null).Concat(OfPrevious(operation));

    public static CacheProbe OfRevocation(long lease) => view => FindLease(view, lease) ?? FindAttached(view, lease);

    public static CacheProbe OfKey(ReadOnlySpan<byte> key, long revision, ValuePart part)
    {
        byte[] tableKey = [TableKeys.User, .. key];
        return view => view.FindCold(tableKey, (ulong)revision, part);
    }

    private static IEnumerable<CacheProbe> Of(Operation operation, Func<ReadOnlyMemory<byte>, LiveKey?> recent) => operation switch
    {
        PutOperation { IgnoreValue: true } put => [OfChange(put.Key, put.Lease, null), OfKey(put.Key.Span, long.MaxValue, ValuePart.All)],
        PutOperation put => [OfChange(put.Key, put.Lease, recent(put.Key))],
        DeleteOperation { Range: { IsSingleKey: true, From: var key } } => [OfChange(key, lease: 0, recent(key))],
        DeleteOperation delete => [OfStart(delete.Range)],
        TransactionOperation transaction => transaction.Compares.SelectMany(compare => Of(compare, recent))
            .Concat(transaction.Then.Concat(transaction.Else).SelectMany(inner => Of(inner, recent))),
        _ => [],
    };

    private static IEnumerable<CacheProbe> Of(Compare compare, Func<ReadOnlyMemory<byte>, LiveKey?> recent) => compare switch
    {
        { Range.IsSingleKey: false } => [OfStart(compare.Range)],
        { Target: CompareTarget.Value } => [OfKey(compare.Range.From.Span, long.MaxValue, ValuePart.All)],
        _ => recent(compare.Range.From) is null ? [OfKey(compare.Range.From.Span, long.MaxValue, ValuePart.Head)] : [],
    };

    private static IEnumerable<CacheProbe> OfPrevious(Operation operation) => operation switch
    {
        PutOperation { ReturnPrevious: true } put => [OfKey(put.Key.Span, long.MaxValue, ValuePart.All)],
        DeleteOperation { ReturnPrevious: true } delete => [OfKey(delete.Range.From.Span, long.MaxValue, ValuePart.All)],
        TransactionOperation transaction => transaction.Then.Concat(transaction.Else).SelectMany(OfPrevious),
        _ => [],
    };

    private static CacheProbe OfStart(KeyRange range) => view => view.FindColdFrom([TableKeys.User, .. range.From.Span]);

    /// <summary>A change reads the key, its new lease, and the lease that loses it.</summary>
    private static CacheProbe OfChange(ReadOnlyMemory<byte> key, long lease, LiveKey? known) => view =>
    {
        if (known is null && view.FindCold([TableKeys.User, .. key.Span], long.MaxValue, ValuePart.Head) is { } cold)
            return cold;
        var before = known?.Lease ?? WriteProbe.ReadKey(view, key.Span, withValue: false);
        return FindLease(view, lease) ?? (before == 0 || before == lease ? null : FindDetached(view, before));
    };

    private static ColdBlock? FindDetached(TableView view, long lease) =>
        FindLease(view, lease) ?? (LeaseReader.Find(view, lease) is { IsBound: true } ? FindAttached(view, lease) : null);

    private static ColdBlock? FindLease(TableView view, long lease)
    {
        Span<byte> key = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLease(key, lease);
        return lease == 0 ? null : view.FindCold(key, ulong.MaxValue, ValuePart.All);
    }

    private static ColdBlock? FindAttached(TableView view, long lease)
    {
        Span<byte> head = stackalloc byte[TableKeys.LeaseBytes];
        TableKeys.WriteLeaseKeys(head, lease);
        return view.FindColdFrom(head);
    }
}
