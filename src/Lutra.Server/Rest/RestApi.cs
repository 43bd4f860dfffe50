using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Api.Audit;
using Lutra.Protocol.Http;
using Lutra.Protocol.Operators;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Logging;
using Lutra.Server.Metrics;
using Lutra.Server.Rest.Health;
using Lutra.Server.Rest.Kv;
using Lutra.Server.Rest.Peers;
using Lutra.Server.Rest.Replies;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ObjectPool;

namespace Lutra.Server.Rest;

/// <summary>The REST API over a node: authenticates the caller, runs the route, and turns every failure into an answer.</summary>
internal sealed class RestApi
{
    // A cache may keep a response, but must ask the node before it uses it.
    private const string NoCache = "no-cache";

    /// <param name="stopping">Cancelled when the host begins to stop.</param>
    /// <param name="authenticator">Shared with etcd's API.</param>
    /// <param name="draining">Cancelled when clients are told to leave, if that is before <paramref name="stopping"/>.</param>
    public RestApi(
        LutraNode node, Authenticator authenticator, RestFaceOptions options, ILogger logger, CancellationToken stopping,
        CancellationToken? draining = null)
    {
        options.Validate();
        Node = node;
        Authenticator = authenticator;
        Options = options;
        Logger = logger;
        Stopping = stopping;
        Accounts = new ConnectionAccounts(node);
        SlowRequests = new SlowRequestLog(logger, options.Time, node.Options);
        stopping.Register(() => SlowRequests.Stop());
        Peers = new PeerStreamHandler(options.PeerDoor, logger, stopping);
        Health = new HealthChecks(node, authenticator, options, draining ?? stopping);
    }

    /// <summary>The node without any permission checks.</summary>
    public LutraNode Node { get; }

    public Authenticator Authenticator { get; }

    public RestFaceOptions Options { get; }

    public ILogger Logger { get; }

    public ObjectPool<JsonBuffer> Buffers { get; } = JsonBuffer.CreatePool();

    public ConnectionAccounts Accounts { get; }

    public SlowRequestLog SlowRequests { get; init; }

    /// <summary>Cancelled when the host begins to stop; it ends long-running requests.</summary>
    public CancellationToken Stopping { get; }

    public PeerStreamHandler Peers { get; init; }

    public HealthChecks Health { get; }

    /// <summary>The gRPC calls of the same server, which <c>/metrics</c> includes; null if it serves none.</summary>
    public GrpcCounters? GrpcCounters { get; init; }

    /// <summary>The findings of the node's last check of itself.</summary>
    public Func<IReadOnlyList<Finding>> Findings { get; init; } = static () => [];

    /// <summary>Null if the host application accepts the connections.</summary>
    public int? ConnectionsMax { get; init; }

    /// <summary>The certificates of the address for clients; null without TLS, or if the host application has them.</summary>
    public Lutra.Tls.Credentials? Certificates { get; init; }

    public bool RequiresCertificates { get; init; }

    public HttpMetrics HttpMetrics { get; } = new();

    public ProcessMetrics ProcessMetrics { get; } = new();

    public Task HandleAsync(HttpContext http, in RouteMatch match)
    {
        Task answer;
        try
        {
            http.Response.Headers.CacheControl = NoCache;
            answer = match.Route is { IsLongRunning: true, Access: RequiredAccess.Keys } && Node.Standing is null
                ? CallAfterStartAsync(http, match)
                : CallAsync(http, match);
        }
        catch (Exception failure)
        {
            answer = Task.FromException(failure);
        }

        if (!answer.IsCompletedSuccessfully || UnflushedBytes(http) > AdmissionLimits.SmallBytes)
            return FinishAsync(http, answer);
        HttpMetrics.Answered(http.Response.StatusCode);
        return answer;
    }

    // A browser reconnects as soon as the port is open, and gives up its watch for good if it is refused.
    private async Task CallAfterStartAsync(HttpContext http, RouteMatch match)
    {
        await LeaderWait.WaitForStartAsync(Node, requiresLeader: false, http.RequestAborted);
        await CallAsync(http, match);
    }

    private Task CallAsync(HttpContext http, in RouteMatch match)
    {
        var (target, path, route, values) = match;
        var client = Accounts.Of(http);
        if (Node.IsDegraded)
            http.Response.Headers[LutraHeaders.Degraded] = "1";
        if (route is null)
        {
            var problem = path is null ? Problem.NoSuchPath : Problem.WrongMethod(http.Request.Method, path.Methods);
            client.CountFailure(FailedCalls.UnknownRequest, problem.Code);
            return path is null && target.FirstSegment.Span is "v2" ? EtcdV2.Refuse(http.Response) : throw new RefusedException(problem);
        }

        var isOpenEnded = route is { IsLongRunning: true, Method: "GET" };
        var record = AccessRecords.Begin(Node, route.Name, client, route.Access, isOpenEnded);
        return record is null && route.Access != RequiredAccess.None && Authenticator.IsOpen(Node)
            ? new RestCall(http, this, route, values, target.Query, Node.As(Caller.Nobody), client).HandleAsync()
            : RecordAsync(http, match, client, record);
    }

    private async Task RecordAsync(HttpContext http, RouteMatch match, ClientAccount client, AccessRecord? record)
    {
        var (target, _, route, values) = match;
        try
        {
            var caller = route!.Access == RequiredAccess.None ? Node.As(Caller.Nobody) : await AuthenticateAsync(http, route, client, record);
            await new RestCall(http, this, route, values, target.Query, caller, client, record).HandleAsync();
            record?.End(AccessRecord.Ok);
        }
        catch (Exception failure) when (record is not null)
        {
            record.End(failure);
            throw;
        }
    }

    private async ValueTask<CallerNode> AuthenticateAsync(HttpContext http, RestRoute route, ClientAccount client, AccessRecord? record)
    {
        if (Authenticator.IsOpen(Node))
            return Node.As(Caller.Nobody);
        client.LatestRequest = route.Name;
        CallerNode? caller = null;
        try
        {
            var credentials = RequestCredentials.OfHeader(http.Request.Headers.Authorization, http.Features.Get<CallerCertificate>());
            record?.Claim(credentials);
            caller = await Authenticator.AuthenticateAsync(Node, client, credentials, showsData: !route.IsNodeStatus, http.RequestAborted);
            record?.Identify(caller.Caller.Name, caller.Credential.Kind);
            if (route.Access == RequiredAccess.Root)
                caller.CheckRoot();
            else
                caller.CheckUser();
            return caller;
        }
        catch (Exception failure) when (client.Count(route.Name, caller?.Caller.Name, key: []).CountFailure(failure))
        {
            throw;
        }
    }

    private async Task FinishAsync(HttpContext http, Task answer)
    {
        try
        {
            await answer;
            await FlushChargedAsync(http);
        }
        catch (RefusedException refused)
        {
            Refuse(http, refused.Problem);
        }
        catch (LutraException refused)
        {
            Refuse(http, ErrorMap.ToProblem(refused));
        }
        catch (BadHttpRequestException refused)
        {
            Refuse(http, FromHost(refused));
        }
        catch (Exception broken) when (broken is ConnectionResetException or OperationCanceledException || http.RequestAborted.IsCancellationRequested)
        {
            // The client disconnected.
            http.Abort();
        }
        catch (Exception failure)
        {
            Logger.RequestFailed(http.Request.Method, failure);
            Refuse(http, new Problem(
                StatusCodes.Status500InternalServerError, ProblemCodes.InternalError, "Internal error",
                "See the node's log. It is unknown whether the request was applied."));
        }

        HttpMetrics.Answered(http.Response.StatusCode);
    }

    private static long UnflushedBytes(HttpContext http) => http.Response.BodyWriter is { CanGetUnflushedBytes: true } body ? body.UnflushedBytes : 0;

    // A large response that was written in one piece is charged until the client has read it.
    private async ValueTask FlushChargedAsync(HttpContext http)
    {
        var sizeBytes = UnflushedBytes(http);
        if (sizeBytes <= AdmissionLimits.SmallBytes)
            return;
        var client = Accounts.Of(http);
        client.Charge(sizeBytes);
        try
        {
            await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
        }
        finally
        {
            client.Release(sizeBytes);
        }
    }

    // Lower limits of the host, and incomplete bodies. The text is Kestrel's.
    private static Problem FromHost(BadHttpRequestException refused) => refused.StatusCode == StatusCodes.Status413PayloadTooLarge
        ? new Problem(refused.StatusCode, ProblemCodes.TooLarge, "Too large",
            $"The request exceeds a limit of the host application: {refused.Message}")
        : new Problem(refused.StatusCode, ProblemCodes.InvalidArgument, "Malformed request", refused.Message);

    private static void Refuse(HttpContext http, Problem problem)
    {
        // Part of the answer was sent. Only a broken connection tells the client that it is incomplete.
        if (http.Response.HasStarted)
        {
            http.Abort();
            return;
        }

        // A connection that is to close still announces it.
        var connection = http.Response.Headers.Connection;
        http.Response.Clear();
        http.Response.Headers.Connection = connection;
        http.Response.Headers.CacheControl = NoCache;
        ProblemWriter.Write(http, problem);
    }
}
