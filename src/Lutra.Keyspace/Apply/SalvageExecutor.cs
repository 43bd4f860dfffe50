using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Apply;

/// <summary>
/// Replays writes to unreadable keys, for a salvage only: values and leases come out as they originally did, but versions and revisions
/// may not. A write whose effect depends on anything unknown is skipped if it can change only lost keys, and otherwise throws
/// <see cref="DamagedFileException"/>. Every entry must be published before the next.
/// </summary>
internal sealed class SalvageExecutor(TableStore tables, KeyTable keys, WriteExecutor exact)
{
    // What a retry with the same idempotency key gets.
    private static readonly Outcome Unknown = Outcome.Refused(LutraError.Corrupt, "The result of this request was lost with corrupt data.");

    private SortedDictionary<byte[], long>? attachments;
    private DamagedFileException? damage;

    // Later revisions may be too high, because a write that may have changed nothing has been given one.
    private long exactThrough = long.MaxValue;

    /// <summary>The keys that were put over a lost version. Their versions and create revisions are not the original ones.</summary>
    public SortedSet<byte[]> Renumbered { get; } = new(ReadableKeys.Order);

    /// <summary>The keys that a skipped write may have changed last.</summary>
    public SortedSet<byte[]> Skipped { get; } = new(ReadableKeys.Order);

    /// <returns>Null if the write needs nothing that is lost, and is still to be executed.</returns>
    public Outcome? TryExecute(Operation operation, in StateRecord state, ulong index, bool isKept)
    {
        keys.Begin(state.Revision, index);
        Operation[] all = [.. Flatten(operation, transaction => transaction.Then.Concat(transaction.Else))];
        try
        {
            if (all.Any(IsInDoubt))
                throw damage!;
            if (exact.Check(operation, state, isKept) is { } refusal)
                return new Outcome(null, refusal);
        }
        catch (DamagedFileException)
        {
            KeyRange[] targets = [.. Targets(all)];
            if (all.Any(each => each is PutOperation { Lease: not 0 }) || !targets.All(CanSkip))
                throw;
            Skipped.UnionWith(targets.Select(target => target.From.ToArray()));
            return targets.Length == 0 ? Unknown : MayHaveChanged(state.Revision, index);
        }

        Operation[] chosen = [.. Flatten(operation, transaction => exact.Path.Branch(transaction, out _))];
        if (!Targets(chosen).Any(range => IsLost(range)))
            return null;
        foreach (var each in chosen)
        {
            if (each is PutOperation put)
                Put(put);
            else if (each is DeleteOperation delete)
                Delete(delete.Range);
        }

        return chosen.Any(each => each is PutOperation) ? Unknown : MayHaveChanged(state.Revision, index);
    }

    private static IEnumerable<Operation> Flatten(Operation operation, Func<TransactionOperation, IEnumerable<Operation>> inner) =>
        operation is TransactionOperation nested ? [nested, .. inner(nested).SelectMany(each => Flatten(each, inner))] : [operation];

    private static IEnumerable<KeyRange> Targets(Operation[] operations) => operations.OfType<PutOperation>()
        .Select(put => KeyRange.Single(put.Key)).Concat(operations.OfType<DeleteOperation>().Select(delete => delete.Range));

    private static bool Overlaps(SortedSet<byte[]> set, KeyRange range) =>
        range.IsSingleKey ? set.Contains(range.From.ToArray()) : set.Any(key => range.Contains(key));

    private bool IsInDoubt(Operation operation) => operation switch
    {
        TransactionOperation transaction => transaction.Compares.Any(IsInDoubt),
        PutOperation put => (put.IgnoreValue || put.IgnoreLease) && IsLost(KeyRange.Single(put.Key), put.IgnoreValue),
        RangeOperation range => range.Revision.Value > 0 && exactThrough != long.MaxValue,
        _ => false,
    };

    // A compare with 0 only asks whether the key exists.
    private bool IsInDoubt(Compare compare) => Overlaps(Skipped, compare.Range)
        || (compare.Target is CompareTarget.Version or CompareTarget.CreateRevision && compare.Number > 0
            && Overlaps(Renumbered, compare.Range))
        || (compare.Target is CompareTarget.ModRevision or CompareTarget.CreateRevision && compare.Number > exactThrough);

    // The keys of a lease decide who may use it, and when a bound one ends.
    private bool CanSkip(KeyRange target) =>
        target.IsSingleKey && IsLost(target, withValue: true) && Previous(target.From.ToArray()).Lease == 0;

    private bool IsLost(KeyRange range, bool withValue = false)
    {
        try
        {
            using var view = keys.Pin();
            var read = new RangeOperation(range, KeysOnly: !withValue);
            WriteProbe.Read(view, new WriteCommand(read), idempotencyKey: null, isDamageKnown: true);
            return Overlaps(Skipped, range);
        }
        catch (DamagedFileException found)
        {
            damage = found;
            return true;
        }
    }

    private Outcome MayHaveChanged(long revision, ulong index)
    {
        exactThrough = Math.Min(exactThrough, revision);
        if (!keys.HasChanges)
            keys.Begin(revision + 1, index);
        return Unknown;
    }

    private void Put(PutOperation put)
    {
        var key = put.Key.ToArray();
        var previous = Previous(key);
        if (IsLost(KeyRange.Single(key)))
            Renumbered.Add(key);
        var value = put.IgnoreValue && keys.TryFind(key, keys.Revision, out var kept) ? kept.Value : CompressedValue.EncodingOf(put.Value);
        keys.Put(key, previous, put.IgnoreLease ? previous.Lease : put.Lease, value);
        Skipped.Remove(key);
    }

    /// <summary>Keys whose names are lost get no tombstone, but stay unreadable.</summary>
    private void Delete(KeyRange range)
    {
        byte[][] named = range.IsSingleKey ? [range.From.ToArray()] :
        [
            .. tables.SalvageKeys([TableKeys.User, .. range.From.Span], _ => { })
                .TakeWhile(key => key[0] == TableKeys.User && range.Contains(key.AsSpan(1))).Select(key => key[1..]),
            .. Attachments().Keys.Concat(Skipped).Where(key => range.Contains(key)),
        ];
        foreach (var key in named)
        {
            if (Previous(key) is { Exists: true } previous)
                keys.Delete(key, previous.Lease);
            Skipped.Remove(key);
        }
    }

    /// <summary>A lost key is assumed to exist.</summary>
    private LiveKey Previous(byte[] key) => IsLost(KeyRange.Single(key))
        ? new LiveKey(keys.Revision, keys.Revision, 1, Skipped.Contains(key) ? 0 : Attachments().GetValueOrDefault(key))
        : keys.FindNewest(key);

    /// <summary>The lease of each key that has one. Read once: a key whose lease changes afterwards is no longer lost.</summary>
    private SortedDictionary<byte[], long> Attachments()
    {
        if (attachments is not null)
            return attachments;
        using var view = keys.Pin();
        attachments = new(ReadableKeys.Order);
        foreach (var granted in StateRecord.Load(view).Leases == 0 ? [] : LeaseReader.Leases(view, after: 0, int.MaxValue))
        {
            foreach (var key in LeaseReader.KeysOf(view, granted.Lease))
                attachments[key] = granted.Lease;
        }

        return attachments;
    }
}
