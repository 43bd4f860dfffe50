using System.Collections.Immutable;
using Lutra.Abstractions.Text;

namespace Lutra;

/// <summary>An operation that can be sent alone or inside a transaction.</summary>
public abstract record Operation
{
    /// <summary>Whether this is a range, or a transaction that has only ranges in all of its branches.</summary>
    internal bool OnlyReads => this is RangeOperation
        || (this is TransactionOperation transaction
            && transaction.Then.All(static each => each is { OnlyReads: true })
            && transaction.Else.All(static each => each is { OnlyReads: true }));

    /// <summary>
    /// Whether the store executes this as a read. With an idempotency key it goes through the log, which remembers its result.
    /// </summary>
    internal bool IsRead(WriteOptions options) => options.IdempotencyKey is null && OnlyReads;
}

/// <summary>
/// Writes a key. With <paramref name="IgnoreValue"/> or <paramref name="IgnoreLease"/> the key must exist and keeps its value or lease.
/// </summary>
/// <param name="Key">From one byte to 64 KiB.</param>
/// <param name="Value">Any bytes; empty with <paramref name="IgnoreValue"/>.</param>
/// <param name="Lease">Attach the key to this lease; 0: none.</param>
/// <param name="ReturnPrevious">Return the previous version.</param>
/// <param name="IgnoreValue">Keep the key's value.</param>
/// <param name="IgnoreLease">Keep the key's lease, and so its expiry.</param>
public sealed record PutOperation(
    ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, long Lease = 0, bool ReturnPrevious = false, bool IgnoreValue = false,
    bool IgnoreLease = false) : Operation
{
    /// <summary>Compares by content.</summary>
    public bool Equals(PutOperation? other) =>
        other is not null && Content.Same(Key, other.Key) && Content.Same(Value, other.Value)
        && (Lease, ReturnPrevious, IgnoreValue, IgnoreLease) == (other.Lease, other.ReturnPrevious, other.IgnoreValue, other.IgnoreLease);

    /// <inheritdoc/>
    public override int GetHashCode() => Content.Hash(Key);

    /// <inheritdoc/>
    public override string ToString() => $"Put {Content.Show(Key)} = {Content.Show(Value)}{(Lease == 0 ? "" : $" (lease {Lease})")}";
}

/// <summary>Deletes every key in the range. An empty range is not an error.</summary>
/// <param name="Range">The keys to delete.</param>
/// <param name="ReturnPrevious">Return the deleted versions.</param>
public sealed record DeleteOperation(KeyRange Range, bool ReturnPrevious = false) : Operation;

/// <summary>What a read sorts its keys by.</summary>
public enum SortTarget
{
    /// <summary>The key, in unsigned byte order. Only this order needs no sorting.</summary>
    Key = 0,

    /// <summary><see cref="KeyValue.Version"/>.</summary>
    Version = 1,

    /// <summary><see cref="KeyValue.CreateRevision"/>.</summary>
    CreateRevision = 2,

    /// <summary><see cref="KeyValue.ModRevision"/>.</summary>
    ModRevision = 3,

    /// <summary>The value, in unsigned byte order.</summary>
    Value = 4,
}

/// <summary>Reads a range at one revision. Applied in this order, as in etcd: revision filters, sort, limit, keys only.</summary>
/// <param name="Range">The keys to read.</param>
/// <param name="Limit">The most keys to return; 0: all.</param>
/// <param name="Revision">Read at this revision; none: the newest.</param>
/// <param name="Sort">What to sort by.</param>
/// <param name="Descending">Reverse the order.</param>
/// <param name="KeysOnly">Return no values.</param>
/// <param name="CountOnly">Return only the count.</param>
/// <param name="MinModRevision">Omit keys that were last written before this revision; none: no filter.</param>
/// <param name="MaxModRevision">Omit keys that were last written after this revision; none: no filter.</param>
/// <param name="MinCreateRevision">Omit keys that were created before this revision; none: no filter.</param>
/// <param name="MaxCreateRevision">Omit keys that were created after this revision; none: no filter.</param>
public sealed record RangeOperation(
    KeyRange Range,
    long Limit = 0,
    Revision Revision = default,
    SortTarget Sort = SortTarget.Key,
    bool Descending = false,
    bool KeysOnly = false,
    bool CountOnly = false,
    Revision MinModRevision = default,
    Revision MaxModRevision = default,
    Revision MinCreateRevision = default,
    Revision MaxCreateRevision = default) : Operation
{
    /// <summary>The cheapest read that returns the store's revision, and that whoever may read the range may make.</summary>
    internal static RangeOperation ProbeOf(KeyRange range) =>
        new(KeyRange.Single(range.From.IsEmpty ? new byte[1] : range.From), CountOnly: true);
}

/// <summary>Executes <paramref name="Then"/> if every compare is true, else <paramref name="Else"/>, atomically.</summary>
/// <param name="Compares">The conditions. Without any, <paramref name="Then"/> runs.</param>
/// <param name="Then">Runs in order if all conditions are true.</param>
/// <param name="Else">Runs in order if a condition is false.</param>
public sealed record TransactionOperation(
    ImmutableArray<Compare> Compares, ImmutableArray<Operation> Then, ImmutableArray<Operation> Else) : Operation
{
    /// <summary>The keys to name if access is denied, where its own would not say which permission is missing.</summary>
    internal KeyRange? Subject { get; init; }

    /// <summary>Compares by content.</summary>
    public bool Equals(TransactionOperation? other) =>
        other is not null && Compares.SequenceEqual(other.Compares) && Then.SequenceEqual(other.Then) && Else.SequenceEqual(other.Else);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Compares.Length, Then.Length, Else.Length);

    /// <inheritdoc/>
    public override string ToString() => $"If {Content.Show(Compares)} then {Content.Show(Then)} else {Content.Show(Else)}";
}
