using Lutra.Recipes.Keys;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Rest.Requests;

namespace Lutra.Server.Rest.Keys;

/// <summary>Parses the parameters of <c>GET /keys</c>.</summary>
internal static class PageQuery
{
    public static readonly string[] Parameters =
    [
        "key", "key_base64", "prefix", "prefix_base64", "from", "from_base64", "to", "to_base64", "after", "after_base64", "limit", "revision", "at",
        "consistency", "sort", "descending", "keys_only", "count_only", "min_revision", "max_revision", "min_create_revision", "max_create_revision",
        "delimiter",
    ];

    public static RangeOperation Read(QueryParameters query, Revision revision, int limitDefault)
    {
        var descending = query.Flag("descending");
        var sort = SortParser.Parse(query.Text("sort"), "The query parameter 'sort'");
        var range = RangeOf(query);
        if (query.Bytes("after", "after_base64") is { } after)
        {
            RestCall.CheckKeySize(after.Length);
            if (sort != SortTarget.Key)
                throw new RefusedException(Problem.Malformed("'after' only works in key order. Omit 'sort'."));
            if (range.End is not { } end)
                throw new RefusedException(Problem.Malformed("'key' selects a single key, so 'after' cannot be combined with it."));
            range = descending ? EndBefore(range, end, after) : StartBehind(range, after);
        }

        return new RangeOperation(
            range,
            query.Number("limit", limitDefault),
            revision,
            sort,
            descending,
            query.Flag("keys_only"),
            query.Flag("count_only"),
            new Revision(query.Number("min_revision")),
            new Revision(query.Number("max_revision")),
            new Revision(query.Number("min_create_revision")),
            new Revision(query.Number("max_create_revision")));
    }

    public static KeyRange RangeOf(QueryParameters query) => KeyRangeParser.Of(query) ?? KeyRange.All;

    private static KeyRange StartBehind(KeyRange range, byte[] after) =>
        range.From.Span.SequenceCompareTo(after) > 0 ? range : range with { From = RangePager.KeyAfter(after) };

    private static KeyRange EndBefore(KeyRange range, ReadOnlyMemory<byte> end, byte[] after)
    {
        if (after.Length == 0)
            throw new RefusedException(Problem.Malformed("'after' must not be empty in descending order. Omit it to start at the last key."));
        return end.IsEmpty || end.Span.SequenceCompareTo(after) > 0 ? range with { End = after } : range;
    }
}
