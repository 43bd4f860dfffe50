using System.Text;
using Lutra.Cli.Output;
using Lutra.Recipes.Keys;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Transfer.FromEtcd;

/// <param name="Prefix">The prefix of the keys in etcd. Empty: all keys.</param>
/// <param name="IntoPrefix">The prefix that replaces it in the target.</param>
/// <param name="Overwrites">Makes existing keys of the target equal to etcd's, and deletes those that etcd does not have.</param>
internal sealed record EtcdCopyPlan(byte[] Prefix, byte[] IntoPrefix, bool Overwrites)
{
    public KeyRange SourceRange => KeyRange.Prefix(Prefix);

    public KeyRange TargetRange => KeyRange.Prefix(IntoPrefix);

    public byte[] TargetKey(ReadOnlySpan<byte> key) => [.. IntoPrefix, .. key[Prefix.Length..]];

    public string Shown => IntoPrefix.Length == 0 ? "The cluster" : $"The cluster, under {Encoding.UTF8.GetString(IntoPrefix)},";
}

/// <summary>
/// Copies the keys of a running etcd at one revision and verifies the result. Reads both sides in key order and writes only differences, so
/// repeating an interrupted copy costs little.
/// </summary>
internal sealed class EtcdCopy(
    ILutraClient source, ILutraClient target, EtcdCopyPlan plan, LeaseCopier leases, CancellationToken cancellationToken) : IDisposable
{
    private readonly CopyDigest wanted = new();
    private readonly BatchWriter batches = new(target, leases, cancellationToken);

    /// <summary>The revision of etcd that is copied.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The number of keys at that revision.</summary>
    public long Total { get; private set; }

    /// <summary>The number of keys read so far.</summary>
    public long Read { get; private set; }

    public long Written { get; private set; }

    public long Deleted { get; private set; }

    /// <summary>The number of keys whose leases expired during the copy.</summary>
    public long Expired { get; private set; }

    /// <summary>The keys of etcd that are not copied, because the target has them with a lease of its own.</summary>
    public KeyNames Leased { get; } = new();

    public long Copied => Read - Expired - Leased.Count;

    /// <summary>
    /// Counts the keys of both sides. Throws <see cref="LutraException"/> if the target contains keys and must not be overwritten.
    /// </summary>
    public async Task BeginAsync()
    {
        var counted = await source.RangeAsync(new RangeOperation(plan.SourceRange, CountOnly: true), default, cancellationToken);
        (Revision, Total) = (counted.Revision, counted.Count);
        var there = await target.RangeAsync(new RangeOperation(plan.TargetRange, CountOnly: true), default, cancellationToken);
        if (there.Count > 0 && !plan.Overwrites)
        {
            throw new LutraException(
                LutraError.ChangeRefused,
                $"{plan.Shown} already contains {Plural.Of(there.Count, "key")}. Copy a part with --prefix, choose another "
                + "--into-prefix, or use --overwrite to make the keys equal to etcd's, which deletes keys that etcd does not have. "
                + "Nothing was changed.");
        }
    }

    /// <param name="moved">Receives the number of keys read.</param>
    public async Task<long> RunAsync(Action<double> moved)
    {
        var at = (await target.RangeAsync(new RangeOperation(plan.TargetRange, CountOnly: true), default, cancellationToken)).Revision;
        await using var theirs = KeysOf(source, plan.SourceRange, Revision).GetAsyncEnumerator(cancellationToken);
        await using var ours = KeysOf(target, plan.TargetRange, at).GetAsyncEnumerator(cancellationToken);
        var (hasTheirs, hasOurs) = (await NextAsync(theirs, moved), await ours.MoveNextAsync());
        while (hasTheirs || hasOurs)
        {
            var order = !hasTheirs ? 1 : !hasOurs ? -1 : plan.TargetKey(theirs.Current.Key.Span).AsSpan().SequenceCompareTo(ours.Current.Key.Span);
            if (order >= 0 && await HasOwnLeaseAsync(ours.Current))
            {
                if (order == 0)
                    Leased.Add(ours.Current.Key.Span);
            }
            else if (order > 0)
            {
                await DeleteAsync(ours.Current.Key);
            }
            else
            {
                if (order < 0 || !IsSame(theirs.Current, ours.Current))
                    await PutAsync(theirs.Current);
                wanted.Add(plan.TargetKey(theirs.Current.Key.Span), theirs.Current.Value.Span, theirs.Current.Lease);
            }
            if (order <= 0)
                hasTheirs = await NextAsync(theirs, moved);
            if (order >= 0)
                hasOurs = await ours.MoveNextAsync();
        }
        await batches.EndAsync();
        return Read;
    }

    /// <summary>Reads the copy and compares it. Returns a message if it differs, otherwise null.</summary>
    public async Task<string?> CheckAsync(Action<double> moved)
    {
        using var found = new CopyDigest();
        var at = (await target.RangeAsync(new RangeOperation(plan.TargetRange, CountOnly: true), default, cancellationToken)).Revision;
        await foreach (var each in KeysOf(target, plan.TargetRange, at))
        {
            if (!await HasOwnLeaseAsync(each))
                found.Add(each.Key.Span, each.Value.Span, each.Lease);
            moved(found.Keys + found.LeasedKeys);
        }
        if (!found.IsSameAs(wanted))
        {
            return $"The copy differs from etcd: {Plural.Of(found.Keys, "key")} without a lease instead of {wanted.Keys}, or other values. "
                + "Another client may be writing to the cluster. Stop it and copy again with --overwrite.";
        }
        return found.LeasedKeys == wanted.LeasedKeys ? null : $"Of the {Plural.Of(wanted.LeasedKeys, "key")} with leases {found.LeasedKeys} were copied. The leases of the others have expired, or another client changed them.";
    }

    public void Dispose() => wanted.Dispose();

    private static bool IsSame(KeyValue theirs, KeyValue ours) => theirs.Lease == ours.Lease && theirs.Value.Span.SequenceEqual(ours.Value.Span);

    /// <summary>Whether a key of the target has a lease that etcd does not have, as a lock that is held here does.</summary>
    private async Task<bool> HasOwnLeaseAsync(KeyValue ours) => ours.Lease != 0 && !await leases.CopyAsync(ours.Lease, cancellationToken);

    private IAsyncEnumerable<KeyValue> KeysOf(ILutraClient store, KeyRange range, Revision revision) =>
        new RangePager(store).KeysAsync(new RangeOperation(range, Revision: revision), cancellationToken);

    /// <summary>Moves to the next key whose lease, if any, still exists.</summary>
    private async Task<bool> NextAsync(IAsyncEnumerator<KeyValue> theirs, Action<double> moved)
    {
        while (await theirs.MoveNextAsync())
        {
            moved(++Read);
            if (theirs.Current.Lease == 0 || await leases.CopyAsync(theirs.Current.Lease, cancellationToken))
                return true;
            Expired++;
        }
        return false;
    }

    private Task PutAsync(KeyValue theirs)
    {
        Written++;
        return batches.AddAsync(new PutOperation(plan.TargetKey(theirs.Key.Span), theirs.Value, theirs.Lease));
    }

    private Task DeleteAsync(ReadOnlyMemory<byte> key)
    {
        Deleted++;
        return batches.AddAsync(new DeleteOperation(KeyRange.Single(key)));
    }
}
