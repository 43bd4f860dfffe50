using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Abstractions.Operations;
using Lutra.Client.Connections;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.Http;
using Lutra.Protocol.Json;
using Lutra.Protocol.Keys;
using Lutra.Protocol.Leases;
using Lutra.Protocol.Transactions;

namespace Lutra.Client.Rest;

/// <summary>One server over REST. Each call sends one request at most once.</summary>
internal sealed class RestEndpoint(HttpClient http, Uri endpoint) : ILutraClient, IPingable
{
    /// <summary>Works without a user.</summary>
    public const string Version = "/version";

    /// <summary>Set on requests that a node answers without the others.</summary>
    public static readonly HttpRequestOptionsKey<bool> IsLocal = new("lutra.local");

    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly string baseAddress = endpoint.AbsoluteUri.TrimEnd('/');
    private readonly string name = Endpoints.Name(endpoint);

    public ILutraUsers Users => new RestUsers(this);

    public ILutraHistory History => new RestHistory(this, static _ => ValueTask.CompletedTask);

    public bool IsDegraded { get; private set; }

    public async ValueTask PingAsync(CancellationToken cancellationToken) => await SendAsync(HttpMethod.Get, Version, null, null, isWrite: false, cancellationToken).ConfigureAwait(false);

    public ValueTask<PutResult> PutAsync(PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        SendPutAsync(put, ttlSeconds: 0, options, cancellationToken);

    public async ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        await SendPutAsync(put, ExpiringPut.SecondsOf(put, timeToLive), options, cancellationToken).ConfigureAwait(false);

    private async ValueTask<PutResult> SendPutAsync(PutOperation put, long ttlSeconds, WriteOptions options, CancellationToken cancellationToken)
    {
        var target = new StringBuilder(KeyUrl.Of(put.Key.Span));
        var parameters = new Parameters(target);
        parameters.AddNonZero("lease", put.Lease);
        parameters.AddNonZero("ttl", ttlSeconds);
        parameters.AddTrue("return_previous", put.ReturnPrevious);
        parameters.AddTrue("ignore_value", put.IgnoreValue);
        parameters.AddTrue("ignore_lease", put.IgnoreLease);
        using var content = new ReadOnlyMemoryContent(put.Value);
        content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypes.Bytes);
        var answer = await WriteAsync(HttpMethod.Put, target.ToString(), content, options, cancellationToken).ConfigureAwait(false);
        return Parse<PutReply, PutResult>(answer, LutraJson.Lenient.PutReply, ttlSeconds > 0 ? ReplyReader.ToExpiringResult : ReplyReader.ToResult, isWrite: true);
    }

    public async ValueTask<DeleteResult> DeleteAsync(DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        if (!delete.Range.IsSingleKey)
        {
            var transaction = await TransactAsync(new TransactionOperation([], [delete], []), options, cancellationToken).ConfigureAwait(false);
            return transaction.Results is [DeleteResult only] ? only : throw Unreadable(isWrite: true, null);
        }

        var target = new StringBuilder(KeyUrl.Of(delete.Range.From.Span));
        new Parameters(target).AddTrue("return_previous", delete.ReturnPrevious);

        // SocketsHttpHandler repeats requests without a body when a kept-alive connection breaks. An empty body prevents that.
        using var nothing = new ByteArrayContent([]);
        var answer = await WriteAsync(HttpMethod.Delete, target.ToString(), nothing, options, cancellationToken).ConfigureAwait(false);
        return Parse(answer, LutraJson.Lenient.DeleteReply, ReplyReader.ToResult, isWrite: true);
    }

    public async ValueTask<RangeResult> RangeAsync(RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default)
    {
        var isPage = !RangeUrl.IsOneKey(range);
        var answer = await SendAsync(
            HttpMethod.Get, RangeUrl.Of(range, options), null, null, isWrite: false, cancellationToken,
            isLocal: options.Consistency == Consistency.Local, mayCut: isPage && options.CanShrink).ConfigureAwait(false);
        if (isPage)
        {
            var page = Parse(Succeeded(answer, isWrite: false), LutraJson.Lenient.PageReply, ReplyReader.ToResult, isWrite: false);
            return answer.IsCut ? page with { More = true } : page;
        }

        if (answer.Status == HttpStatusCode.NotFound && ProblemReader.Read(answer.Body)?.Code == ProblemCodes.KeyNotFound)
            return new RangeResult(answer.Revision, [], 0, false);
        var found = Parse(Succeeded(answer, isWrite: false), LutraJson.Lenient.KeyValueBody, ReplyReader.ToKeyValue, isWrite: false);
        return new RangeResult(answer.Revision, [found], 1, false);
    }

    public async ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default)
    {
        using var content = Json(TransactionWriter.ToBody(transaction), LutraJson.Lenient.TransactionBody);
        var isWrite = !transaction.IsRead(options);
        var answer = await SendAsync(HttpMethod.Post, "/txn", content, options.IdempotencyKey, isWrite, cancellationToken)
            .ConfigureAwait(false);
        return Parse(Succeeded(answer, isWrite), LutraJson.Lenient.TransactionReply, ReplyReader.ToResult, isWrite);
    }

    public ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) => ChangeAsync(
        HttpMethod.Post, "/compact", Json(new CompactBody { Revision = revision.Value }, LutraJson.Lenient.CompactBody),
        LutraJson.Lenient.CompactReply, static reply => new CompactResult(new Revision(reply.Revision)), cancellationToken);

    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            HttpMethod.Post, "/leases", Json(new GrantBody { Ttl = ttlSeconds, Id = lease }, LutraJson.Lenient.GrantBody),
            LutraJson.Lenient.GrantReply, static reply => new GrantLeaseResult(new Revision(reply.Revision), reply.Lease, reply.Ttl),
            cancellationToken);

    public async ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default)
    {
        using var nothing = new ByteArrayContent([]);
        var answer = await SendAsync(HttpMethod.Post, LeaseTarget(lease) + "/keepalive", nothing, null, isWrite: false, cancellationToken).ConfigureAwait(false);
        return Parse(Succeeded(answer, isWrite: false), LutraJson.Lenient.LeaseReply, ReplyReader.ToLease, isWrite: false);
    }

    public ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) => ChangeAsync(
        HttpMethod.Delete, LeaseTarget(lease), body: null,
        LutraJson.Lenient.RevokeReply, static reply => new RevokeLeaseResult(new Revision(reply.Revision)), cancellationToken);

    public ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default) =>
        AskAsync(LeaseTarget(lease) + (withKeys ? "?keys=true" : ""), LutraJson.Lenient.LeaseReply, ReplyReader.ToLease, cancellationToken);

    public ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/leases", LutraJson.Lenient.LeasesReply, static reply => reply.Leases.ToImmutableArray(), cancellationToken);

    public IAsyncEnumerable<WatchBatch> WatchAsync(WatchOperation watch, CancellationToken cancellationToken = default) =>
        new RestWatch(http, baseAddress, name).FollowAsync(watch, cancellationToken);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(ReadOptions options = default, CancellationToken cancellationToken = default) =>
        new RestSnapshot(http, baseAddress, name, StatusAsync, TimeProvider.System).StreamAsync(options, cancellationToken);

    public ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/status", LutraJson.Lenient.StatusReply, ReplyReader.ToStatus, cancellationToken, isLocal: true);

    public ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/members", LutraJson.Lenient.MembersReply, ReplyReader.ToMembers, cancellationToken, isLocal: true);

    public async ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default)
    {
        var (method, target, body) = MemberRequest.Of(change);
        using var content = body is null ? new ByteArrayContent([]) : Json(body, LutraJson.Lenient.MemberBody);
        var answer = await WriteAsync(method, target, content, default, cancellationToken).ConfigureAwait(false);
        return Parse(answer, LutraJson.Lenient.MemberChangeReply, ReplyReader.ToMemberChange, isWrite: true);
    }

    public ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) => ChangeAsync(
        HttpMethod.Post, "/leader", Json(new MoveLeaderBody { To = to }, LutraJson.Lenient.MoveLeaderBody),
        LutraJson.Lenient.LeaderChangeReply, static reply => reply.LeaderId, cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static string LeaseTarget(long lease) => string.Create(CultureInfo.InvariantCulture, $"/leases/{lease}");

    internal async ValueTask<TResult> AskAsync<TReply, TResult>(
        string target, JsonTypeInfo<TReply> shape, Func<TReply, TResult> read, CancellationToken cancellationToken, bool isLocal = false)
    {
        var answer = await SendAsync(HttpMethod.Get, target, null, null, isWrite: false, cancellationToken, isLocal).ConfigureAwait(false);
        return Parse(Succeeded(answer, isWrite: false), shape, read, isWrite: false);
    }

    internal async ValueTask<TResult> ChangeAsync<TReply, TResult>(
        HttpMethod method, string target, HttpContent? body, JsonTypeInfo<TReply> shape, Func<TReply, TResult> read, CancellationToken cancellationToken)
    {
        using var content = body ?? new ByteArrayContent([]);
        return Parse(await WriteAsync(method, target, content, default, cancellationToken).ConfigureAwait(false), shape, read, isWrite: true);
    }

    internal static ByteArrayContent Json<T>(T body, JsonTypeInfo<T> shape)
    {
        var content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(body, shape));
        content.Headers.ContentType = new MediaTypeHeaderValue(MediaTypes.Json);
        return content;
    }

    private async ValueTask<Answer> WriteAsync(
        HttpMethod method, string target, HttpContent content, WriteOptions options, CancellationToken cancellationToken) =>
        Succeeded(await SendAsync(method, target, content, options.IdempotencyKey, isWrite: true, cancellationToken).ConfigureAwait(false), isWrite: true);

    /// <param name="isLocal">The node answers without the others, so the call must not depend on a login.</param>
    /// <param name="mayCut">The response is a page, which may become a <see cref="CutPage"/>.</param>
    internal async ValueTask<Answer> SendAsync(
        HttpMethod method, string target, HttpContent? content, string? idempotencyKey, bool isWrite, CancellationToken cancellationToken,
        bool isLocal = false, bool mayCut = false)
    {
        using var request = new HttpRequestMessage(method, new Uri(baseAddress + target, AsWritten)) { Content = content };
        request.Options.Set(IsLocal, isLocal);
        if (idempotencyKey is not null)
            request.Headers.TryAddWithoutValidation(LutraHeaders.IdempotencyKey, idempotencyKey);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
            IsDegraded = response.Headers.Contains(LutraHeaders.Degraded);
            var (body, isCut) = await ReadAsync(response.Content, mayCut, cancellationToken).ConfigureAwait(false);
            return new Answer(response.StatusCode, body, RevisionOf(response)) { IsCut = isCut };
        }
        catch (HttpRequestException failure) when (HttpConnections.IsBeforeSending(failure))
        {
            throw new LutraException(LutraError.Unavailable, $"{name} cannot be reached: {HttpConnections.ReasonOf(failure)}.", failure);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException)
        {
            throw isWrite
                ? new LutraException(
                    LutraError.OutcomeUnknown, $"The connection to {name} was lost before the response arrived: the write may or may not have been applied.", failure)
                : new LutraException(
                    LutraError.Unavailable,
                    HttpConnections.RejectionIn(failure) is { } reason ? $"{name} did not respond: {reason}." : $"The connection to {name} was lost before the response arrived.", failure);
        }
    }

    private async ValueTask<(byte[] Body, bool IsCut)> ReadAsync(HttpContent content, bool mayCut, CancellationToken cancellationToken)
    {
        var stream = await content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var body = new ArrayBufferWriter<byte>();
        while (await stream.ReadAsync(body.GetMemory(), cancellationToken).ConfigureAwait(false) is > 0 and var count)
        {
            body.Advance(count);
            if (mayCut && body.WrittenCount >= CutPage.Bytes)
                return (body.WrittenSpan.ToArray(), true);
            var sizeBytes = content.Headers.ContentLength ?? body.WrittenCount;
            Attempt.Received(sizeBytes);
            if (sizeBytes > http.MaxResponseContentBufferSize)
                throw new IOException($"The response has more than {http.MaxResponseContentBufferSize} bytes.");
        }

        return (body.WrittenSpan.ToArray(), false);
    }

    private static Revision RevisionOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues(LutraHeaders.Revision, out var values)
        && long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? new Revision(revision)
            : Revision.None;

    private Answer Succeeded(Answer answer, bool isWrite) => answer.Status == HttpStatusCode.OK
        ? answer
        : throw ProblemReader.ToException(answer.Status, ProblemReader.Read(answer.Body), isWrite, name);

    private TResult Parse<TReply, TResult>(Answer answer, JsonTypeInfo<TReply> shape, Func<TReply, TResult> read, bool isWrite)
    {
        try
        {
            var reply = JsonSerializer.Deserialize(answer.IsCut ? CutPage.Close(answer.Body) : answer.Body, shape);
            return reply is null ? throw Unreadable(isWrite, null) : read(reply);
        }
        catch (Exception broken) when (broken is JsonException or FormatException or ArgumentNullException or InvalidOperationException)
        {
            throw Unreadable(isWrite, broken);
        }
    }

    internal LutraException Unreadable(bool isWrite, Exception? cause) => isWrite
        ? new LutraException(LutraError.OutcomeUnknown, $"{name} sent an invalid response: the write may or may not have been applied.", cause)
        : new LutraException(LutraError.Unavailable, $"{name} sent an invalid response.", cause);

    internal sealed record Answer(HttpStatusCode Status, byte[] Body, Revision Revision)
    {
        public bool IsCut { get; init; }
    }
}
