using Lutra.Protocol.Keys;

namespace Lutra.Protocol.Transactions;

/// <summary>
/// A transaction: runs <c>then</c> if every compare holds, otherwise <c>else</c>, atomically.
/// <code>
/// {"compare":[{"key":"name","revision":7},{"key":"lock","version":0}],
///  "then":[{"put":{"key":"name","value":"otter"}},{"get":{"prefix":"config/"}}],
///  "else":[{"get":{"key":"name"}},{"txn":{"then":[{"delete":{"key":"lock"}}]}}]}
/// </code>
/// </summary>
internal sealed record TransactionBody
{
    // Settable, because the generated reader would assign null to absent init-only members.
    public IReadOnlyList<CompareBody> Compare { get; set; } = [];

    public IReadOnlyList<OperationBody> Then { get; set; } = [];

    public IReadOnlyList<OperationBody> Else { get; set; } = [];
}

/// <summary>
/// The keys of a compare or an operation: exactly one of a key, a prefix, or a range. A range starts at <c>from</c> and ends before
/// <c>to</c>, or at the end of the store. Each bound is text, or base64 under the name with the suffix <c>_base64</c>.
/// </summary>
internal abstract record RangeBody
{
    public string? Key { get; init; }

    public byte[]? KeyBase64 { get; init; }

    public string? Prefix { get; init; }

    public byte[]? PrefixBase64 { get; init; }

    public string? From { get; init; }

    public byte[]? FromBase64 { get; init; }

    public string? To { get; init; }

    public byte[]? ToBase64 { get; init; }
}

/// <summary>
/// Compares one property of a key with the given value by the operator <c>is</c> (<c>"="</c>, <c>"!="</c>, <c>"&gt;"</c>, <c>"&lt;"</c>; by
/// default <c>"="</c>). All numbers of an absent key are 0, so <c>{"key":"a","version":0}</c> requires that it does not exist.
/// </summary>
internal sealed record CompareBody : RangeBody
{
    public string Is { get; set; } = "=";

    public string? Value { get; init; }

    public byte[]? ValueBase64 { get; init; }

    public long? Version { get; init; }

    public long? Revision { get; init; }

    public long? CreateRevision { get; init; }

    public long? Lease { get; init; }
}

/// <summary>One operation: exactly one member is set.</summary>
internal sealed record OperationBody
{
    public PutBody? Put { get; init; }

    public GetBody? Get { get; init; }

    public DeleteBody? Delete { get; init; }

    public TransactionBody? Txn { get; init; }
}

internal sealed record PutBody
{
    public string? Key { get; init; }

    public byte[]? KeyBase64 { get; init; }

    public string? Value { get; init; }

    public byte[]? ValueBase64 { get; init; }

    public long Lease { get; init; }

    public bool ReturnPrevious { get; init; }

    /// <summary>Keeps the current value; the key must exist.</summary>
    public bool IgnoreValue { get; init; }

    /// <summary>Keeps the current lease; the key must exist.</summary>
    public bool IgnoreLease { get; init; }
}

internal sealed record GetBody : RangeBody
{
    /// <summary>The maximum number of keys; 0: all.</summary>
    public long Limit { get; init; }

    /// <summary>The revision to read; 0: the newest, including earlier writes of this transaction.</summary>
    public long Revision { get; init; }

    /// <summary>One of <see cref="SortNames"/>.</summary>
    public string? Sort { get; init; }

    public bool Descending { get; init; }

    public bool KeysOnly { get; init; }

    public bool CountOnly { get; init; }

    public long MinRevision { get; init; }

    public long MaxRevision { get; init; }

    public long MinCreateRevision { get; init; }

    public long MaxCreateRevision { get; init; }
}

internal sealed record DeleteBody : RangeBody
{
    public bool ReturnPrevious { get; init; }
}

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">Whether every compare held, so that <c>then</c> ran.</param>
/// <param name="Results">One for each operation that ran, in order.</param>
internal sealed record TransactionReply(long Revision, bool Succeeded, IReadOnlyList<OperationReply> Results);

/// <summary>The result of one operation, under the operation's name.</summary>
internal sealed record OperationReply
{
    public PutReply? Put { get; init; }

    public PageReply? Get { get; init; }

    public DeleteReply? Delete { get; init; }

    public TransactionReply? Txn { get; init; }
}
