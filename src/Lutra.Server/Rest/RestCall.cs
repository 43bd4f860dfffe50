using System.Globalization;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Api.Audit;
using Lutra.Protocol.Http;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Calls.Results;
using Lutra.Server.Logging;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Rest.Requests;
using Lutra.Server.Transport.Port;
using Microsoft.AspNetCore.Http;

namespace Lutra.Server.Rest;

/// <summary>One request, with what its handler needs.</summary>
/// <param name="path">The parameters in the path.</param>
/// <param name="query">The query string, still encoded.</param>
/// <param name="node">The store, limited to the caller's permissions.</param>
internal sealed class RestCall(
    HttpContext http, RestApi api, RestRoute route, PathValues path, ReadOnlyMemory<char> query, CallerNode node,
    ClientAccount client, AccessRecord? record = null)
{
    private ClientLoad? load;
    private RequestedKeys keys;

    public HttpContext Http { get; } = http;

    public RestApi Api { get; } = api;

    public PathValues Path { get; } = path;

    public CallerNode Node { get; } = node.On(client, record);

    public AccessRecord? Record { get; } = record;

    /// <summary>The account of the caller's connection.</summary>
    public ClientAccount Client { get; } = client;

    /// <summary>Holds the memory of the request's body, if it was read.</summary>
    public ClientBodyReader? Body { get; set; }

    /// <summary>Cancelled when the client disconnects.</summary>
    public CancellationToken Aborted => Http.RequestAborted;

    public async Task HandleAsync()
    {
        Client.LatestRequest = route.Name;
        if (route.Access != RequiredAccess.Keys)
            Count();
        var began = Api.SlowRequests.Begin();
        try
        {
            CheckRefusedHeaders();
            if (route is { Access: not RequiredAccess.None, IsNodeStatus: false })
                await LeaderRequirement.CheckAsync(this);
            await route.Handle(this);
        }
        catch (Exception failure) when (Count().CountFailure(failure))
        {
            throw;
        }
        finally
        {
            var sentBytes = Http.Response.ContentLength ?? Http.Features.Get<RestOutput>()?.SentBytes ?? 0;
            if (route.IsLongRunning)
                Count().Add(LoadCount.SentBytes, sentBytes);
            else
                Api.SlowRequests.End(began, Client, Count(), keys, Http.Request.ContentLength ?? 0, sentBytes);
        }
    }

    /// <summary>Counts the request once, under the first range that its handler finds.</summary>
    public ClientLoad Count(KeyRange range = default)
    {
        if (load is not null)
            return load;
        keys = new RequestedKeys(range);
        return load = Client.Count(route.Name, Node.Caller.Name, range.From.Span);
    }

    /// <inheritdoc cref="QueryParameters.Parse"/>
    public QueryParameters ParseQuery(ReadOnlySpan<string> known, string? repeatable = null, bool ignoresUnknown = false) =>
        QueryParameters.Parse(query, known, repeatable, ignoresUnknown);

    /// <summary>Refuses every query parameter.</summary>
    public void RequireNoQuery() => ParseQuery([]);

    /// <summary>Sends the revision of the store that was read or written.</summary>
    public void SetRevision(Revision revision)
    {
        Record?.Revision = revision;
        Http.Response.Headers[LutraHeaders.Revision] = revision.Value.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Sends the revision that wrote the key as its entity tag.</summary>
    public void SetEntityTag(Revision revision) =>
        Http.Response.Headers.ETag = string.Create(CultureInfo.InvariantCulture, $"\"{revision.Value}\"");

    /// <summary>Reads and checks the idempotency key.</summary>
    public WriteOptions WriteOptions()
    {
        var values = HeadersFor(RouteHeaders.IdempotencyKey)[LutraHeaders.IdempotencyKey];
        if (values.Count == 0)
            return default;
        if (values.Count > 1 || string.IsNullOrEmpty(values[0]))
            throw new RefusedException(Problem.Malformed("Idempotency-Key must occur once and not be empty."));
        var size = System.Text.Encoding.UTF8.GetByteCount(values[0]!);
        if (size > Lutra.WriteOptions.IdempotencyKeyBytesMax)
            throw new RefusedException(Problem.TooLarge("Idempotency-Key", size, Lutra.WriteOptions.IdempotencyKeyBytesMax, "bytes", null));
        return new WriteOptions(values[0]);
    }

    /// <summary>Null without an idempotency key. The store gets only hashes of this key, so it may have any length.</summary>
    /// <param name="subject">What the request is about. Requests with the same key and different subjects are unrelated.</param>
    public RepeatedRequest? Repeatable(string subject) =>
        HeadersFor(RouteHeaders.IdempotencyKey)[LutraHeaders.IdempotencyKey].ToString() is { Length: > 0 } key
            ? new RepeatedRequest(Node, key, subject)
            : null;

    public Precondition Preconditions() => Precondition.Read(HeadersFor(RouteHeaders.Preconditions));

    /// <summary>Reads text with which keys begin from the path, and checks its size.</summary>
    /// <param name="what">The start of a sentence, such as "The prefix".</param>
    /// <param name="prefix">From the query, where no proxy merges its slashes. The path must be empty then.</param>
    public string PrefixInPath(string what, byte[]? prefix = null)
    {
        if (Path.First is { IsEmpty: false } text)
        {
            if (prefix is not null)
                throw new RefusedException(Problem.Malformed($"{what} is both in the path and in the query. Specify only one."));
            prefix = PercentEncoding.TryDecode(text.Span, plusIsBlank: false, out var decoded) ? decoded : null;
        }

        if (prefix is not [_, ..] || !System.Text.Unicode.Utf8.IsValid(prefix))
            throw new RefusedException(Problem.Malformed($"{what} must be in the path, as percent-encoded UTF-8."));
        CheckKeySize(prefix.Length);
        Count(KeyRange.Prefix(prefix));
        return System.Text.Encoding.UTF8.GetString(prefix);
    }

    /// <summary>Reads the key from the path, <c>key</c> or <c>key_base64</c>, and checks its size.</summary>
    public byte[] Key(QueryParameters query)
    {
        var inQuery = query.Bytes("key", "key_base64");
        byte[] key;
        if (Path.First is { IsEmpty: false } inPath)
        {
            if (inQuery is not null)
                throw new RefusedException(Problem.Malformed("The key is both in the path and in the query. Specify only one."));
            if (!PercentEncoding.TryDecode(inPath.Span, plusIsBlank: false, out key))
                throw new RefusedException(Problem.Malformed(
                    "The key in the path is not percent-encoded: a percent sign needs two hexadecimal digits, and non-ASCII characters must be escaped."));
        }
        else
        {
            key = inQuery ?? [];
        }

        if (key.Length == 0)
            throw new RefusedException(Problem.KeyRequired);
        CheckKeySize(key.Length);
        Count(KeyRange.Single(key));
        return key;
    }

    public static void CheckKeySize(int sizeBytes)
    {
        if (sizeBytes > LutraLimits.KeySizeBytesMax)
            throw new RefusedException(Problem.TooLarge("The key", sizeBytes, LutraLimits.KeySizeBytesMax, "bytes", null));
    }

    /// <summary>Executes a range or a transaction and sets the revision of the response. Dispose the result.</summary>
    public async ValueTask<ResultSender> RunAsync(Operation operation, ResultFormat format, ReadOptions read = default, WriteOptions write = default)
    {
        Count(LoadKind.FirstRangeOf(operation));

        // The request timeout bounds the waits of a range. Cancelling would not withdraw its read, and would cost every get two tasks.
        var abandoned = operation is RangeOperation ? CancellationToken.None : Aborted;
        var reader = await Node.RunAsync(operation, read, write, abandoned);
        Body?.Release();
        SetRevision(reader.Result.Revision);
        return new ResultSender(reader, format, Client, Aborted);
    }

    /// <summary>Responds with a problem that is too frequent for an exception.</summary>
    public void Refuse(Problem problem)
    {
        Record?.End(problem.Code);
        ProblemWriter.Write(Http, problem);
    }

    public void Reply<T>(T value, System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> shape)
    {
        var buffer = Api.Buffers.Get();
        try
        {
            System.Text.Json.JsonSerializer.Serialize(buffer.Writer, value, shape);
            buffer.Send(Http.Response, MediaTypes.Json);
        }
        finally
        {
            Api.Buffers.Return(buffer);
        }
    }

    private IHeaderDictionary HeadersFor(RouteHeaders wanted) => route.Honors.HasFlag(wanted)
        ? Http.Request.Headers
        : throw new InvalidOperationException($"{route.Name} does not declare that it honors {wanted}.");

    private void CheckRefusedHeaders()
    {
        if (route.RefusesIdempotencyKey && Http.Request.Headers.ContainsKey(LutraHeaders.IdempotencyKey))
            throw new RefusedException(Problem.Malformed("This route does not support Idempotency-Key."));
        if (route.Method != "GET" && !route.Honors.HasFlag(RouteHeaders.Preconditions) && !Precondition.Read(Http.Request.Headers).IsEmpty)
            throw new RefusedException(Problem.Malformed("This route has no entity tag. For a conditional write, use compares in /txn."));
    }
}
