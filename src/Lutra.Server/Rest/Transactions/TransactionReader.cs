using System.Collections.Immutable;
using Lutra.Protocol.Transactions;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Transactions;

/// <summary>Converts the body of a transaction to operations of the store, and refuses invalid or oversized ones.</summary>
internal sealed class TransactionReader(RestFaceOptions options)
{
    private long valueBytes;

    public TransactionOperation Read(TransactionBody body) => Read(body, options.TransactionOperationsMax);

    private TransactionOperation Read(TransactionBody body, int operationsMax)
    {
        // etcd's rule: the longest of the three lists counts, and nested transactions get the rest.
        var longest = Math.Max(body.Compare.Count, Math.Max(body.Then.Count, body.Else.Count));
        if (longest > operationsMax)
        {
            var (limit, ofParents) = (options.TransactionOperationsMax, options.TransactionOperationsMax - operationsMax);
            var what = ofParents == 0 ? "The transaction" : "A nested transaction with its parents";
            throw new RefusedException(
                Problem.TooLarge(what, ofParents + longest, limit, "operations", options.TransactionOperationsOption));
        }

        var left = operationsMax - longest;
        return new TransactionOperation(
            body.Compare.Select(Read).ToImmutableArray(),
            body.Then.Select(operation => Read(operation, left)).ToImmutableArray(),
            body.Else.Select(operation => Read(operation, left)).ToImmutableArray());
    }

    private Compare Read(CompareBody? body)
    {
        if (body is null)
            throw Refused("A compare is null.");
        var range = RangeOf(body, "compare");
        var relation = body.Is switch
        {
            "=" => CompareResult.Equal,
            "!=" => CompareResult.NotEqual,
            ">" => CompareResult.Greater,
            "<" => CompareResult.Less,
            _ => throw Refused($"'is' must be =, !=, > or <, not {Quoted.Of(body.Is)}."),
        };
        var value = KeyRangeParser.Bytes(body.Value, body.ValueBase64, "value");
        (CompareTarget Target, long Number)?[] numbers =
        [
            body.Version is { } version ? (CompareTarget.Version, version) : null,
            body.Revision is { } revision ? (CompareTarget.ModRevision, revision) : null,
            body.CreateRevision is { } created ? (CompareTarget.CreateRevision, created) : null,
            body.Lease is { } lease ? (CompareTarget.Lease, lease) : null,
        ];
        var given = numbers.Where(number => number is not null).ToArray();
        if (given.Length + (value is null ? 0 : 1) != 1)
            throw Refused("A compare needs one of value, version, revision, create_revision and lease.");
        if (value is null)
            return new Compare(range, given[0]!.Value.Target, relation, given[0]!.Value.Number);
        AddValue(value);
        return new Compare(range, CompareTarget.Value, relation, Value: value);
    }

    private Operation Read(OperationBody? body, int operationsLeft) => body switch
    {
        { Put: { } put, Get: null, Delete: null, Txn: null } => Read(put),
        { Put: null, Get: { } get, Delete: null, Txn: null } => Read(get),
        { Put: null, Get: null, Delete: { } delete, Txn: null } => new DeleteOperation(RangeOf(delete, "delete"), delete.ReturnPrevious),
        { Put: null, Get: null, Delete: null, Txn: { } nested } => Read(nested, operationsLeft),
        _ => throw Refused("An operation needs one of put, get, delete and txn."),
    };

    private PutOperation Read(PutBody body)
    {
        var key = KeyRangeParser.Bytes(body.Key, body.KeyBase64, "key");
        if (key is null or { Length: 0 })
            throw new RefusedException(Problem.KeyRequired);
        RestCall.CheckKeySize(key.Length);
        var value = KeyRangeParser.Bytes(body.Value, body.ValueBase64, "value");
        if (value is null && !body.IgnoreValue)
            throw Refused("A put needs a value, or ignore_value.");
        AddValue(value ?? []);
        return new PutOperation(key, value ?? [], NotNegative(body.Lease, "lease"), body.ReturnPrevious, body.IgnoreValue, body.IgnoreLease);
    }

    private static RangeOperation Read(GetBody body) => new(
        RangeOf(body, "get"),
        NotNegative(body.Limit, "limit"),
        new Revision(NotNegative(body.Revision, "revision")),
        SortParser.Parse(body.Sort, "'sort'"),
        body.Descending,
        body.KeysOnly,
        body.CountOnly,
        new Revision(NotNegative(body.MinRevision, "min_revision")),
        new Revision(NotNegative(body.MaxRevision, "max_revision")),
        new Revision(NotNegative(body.MinCreateRevision, "min_create_revision")),
        new Revision(NotNegative(body.MaxCreateRevision, "max_create_revision")));

    private static KeyRange RangeOf(RangeBody body, string what) =>
        KeyRangeParser.Of(body) ?? throw Refused($"A {what} needs a key, a prefix (\"\" for all keys), or 'from' and 'to'.");

    private static long NotNegative(long number, string name) =>
        number >= 0 ? number : throw Refused($"'{name}' must be at least 0, not {number}.");

    private static RefusedException Refused(string detail) => new(Problem.Malformed(detail));

    private void AddValue(byte[] value)
    {
        valueBytes += value.Length;
        if (valueBytes > options.RequestSizeBytesMax)
            throw new RefusedException(
                Problem.TooLarge("The total of all values", valueBytes, options.RequestSizeBytesMax, "bytes", options.RequestSizeOption));
    }
}
