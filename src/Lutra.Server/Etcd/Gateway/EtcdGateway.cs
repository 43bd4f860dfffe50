using System.Collections.Frozen;
using System.Text.Json;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Json;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Metrics;
using Lutra.Server.Transport.Port;
using Lutra.Server.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Etcd.Gateway;

/// <summary>
/// etcd's JSON gateway: each path, such as <c>POST /v3/kv/range</c>, is a gRPC method with JSON messages. /v3beta and /v3alpha are aliases
/// of /v3.
/// </summary>
internal sealed class EtcdGateway(EtcdApi api, ILogger logger)
{
    private const string MetadataPrefix = "Grpc-Metadata-";

    // Base64 and escapes make a message longer in JSON.
    private const int JsonPerMessageBytes = 2;

    private readonly FrozenDictionary<string, GatewayRoute> routes = GatewayRoute.All.ToFrozenDictionary(route => route.Path, StringComparer.Ordinal);

    /// <summary>Whether the request's path belongs to the gateway.</summary>
    public static bool Serves(in RequestTarget target) => target is { FirstSegment.Span: "v3" or "v3beta" or "v3alpha", Subpath: not null };

    public async Task HandleAsync(HttpContext http, RequestTarget target)
    {
        if (!routes.TryGetValue(Uri.UnescapeDataString($"/{target.Subpath}"), out var route))
        {
            api.Accounts.Of(http).CountFailure(FailedCalls.UnknownRequest, Problem.NoSuchPath.Code);
            Refuse(http.Response, StatusCodes.Status404NotFound, GrpcStatusCode.NotFound, "Not Found", isStream: false);
            return;
        }

        if (http.Request.Method != HttpMethods.Post)
        {
            api.Accounts.Of(http).CountFailure(route.MethodPath, AccessRecords.CodeOf(GrpcStatusCode.Unimplemented));
            Refuse(http.Response, StatusCodes.Status501NotImplemented, GrpcStatusCode.Unimplemented, "Method Not Allowed", isStream: false);
            return;
        }

        var counters = api.Counters.Of(route.MethodPath);
        var began = counters?.Begin() ?? 0;
        var ended = GrpcStatusCode.Ok;
        try
        {
            CrossSite.Refuse(http.Request);
            RefuseCertificate(http);
            await CallAsync(http, route, counters);
        }
        catch (Exception failure)
        {
            // The type of the response is set just before the invocation, which counts its own failures.
            if (http.Response.ContentType is null)
                api.Accounts.Of(http).CountFailure(route.MethodPath, EtcdInvocation.CodeOf(failure));
            ended = Fail(http, route, failure);
        }

        counters?.End(began, ended);
    }

    private GrpcStatusCode Fail(HttpContext http, GatewayRoute route, Exception failure)
    {
        switch (failure)
        {
            case RefusedException { Problem: var problem }:
                AccessRecords.Refuse(api.Node, route.MethodPath, api.Accounts.Of(http), problem);
                Refuse(http.Response, problem.Status, GrpcStatusCode.PermissionDenied, problem.Detail ?? problem.Error, isStream: false);
                return GrpcStatusCode.PermissionDenied;
            case BadHttpRequestException refused when !http.RequestAborted.IsCancellationRequested:
                Refuse(http.Response, refused.StatusCode, GrpcStatusCode.InvalidArgument, refused.Message, route.IsStream);
                return GrpcStatusCode.InvalidArgument;
            case not (ConnectionResetException or OperationCanceledException)
                when EtcdInvocation.ErrorOf(failure, route.MethodPath, logger, deadline: null, http.RequestAborted) is { } error:
                Refuse(http.Response, StatusOf(error.Code), error.Code, error.Message, route.IsStream);
                return error.Code;
            default:
                http.Abort();
                return GrpcStatusCode.Cancelled;
        }
    }

    private async Task CallAsync(HttpContext http, GatewayRoute route, GrpcMethodCounters? counters)
    {
        if (!api.Methods.TryGetValue(route.MethodPath, out var method))
            throw new GrpcException(GrpcStatusCode.Unimplemented, $"unknown method {route.Method.Name} for service {route.Method.Service.FullName}");
        if (route.IsStream && http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
            rate.MinDataRate = null;
        using var deadline = DeadlineOf(http);
        var sizeBytesMax = JsonPerMessageBytes * api.Options.MessageSizeBytesMax;
        var client = api.Accounts.Of(http);
        client.LatestRequest = method.Path;
        var body = new ClientBodyReader(http, client, sizeBytesMax);
        var requests = new GatewayMessageReader(body, route.Method.InputType, sizeBytesMax, counters);
        if (method is SingleRequestMethod)
            await requests.ReadOnlyMessageAsync(http.RequestAborted);
        http.Response.ContentType = "application/json";
        http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
        if (route.IsStream)
            http.Response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx holds the messages back.
        using var reply = new GatewayMessageWriter(http.Response, route.Method.OutputType, route.IsStream, counters);
        try
        {
            await new EtcdInvocation(api, client, name => Metadata(http.Request, name), certificate: null, reply, deadline, http.RequestAborted)
                .RunAsync(method, requests);
        }
        finally
        {
            body.DiscardRest();
        }
    }

    // The gateway ignores client certificates. Like etcd, refuse one that names a user instead of treating its owner as anonymous.
    private void RefuseCertificate(HttpContext http)
    {
        if (api.Authenticator.CertificatesNameUsers && api.Node.Auth.IsEnabled && http.Features.Get<CallerCertificate>()?.User is { Length: > 0 })
        {
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument, "CommonName of client sending a request against gateway will be ignored and not used as expected");
        }
    }

    private CancellationTokenSource? DeadlineOf(HttpContext http) =>
        http.Request.Headers["Grpc-Timeout"] is [{ } text, ..] && GrpcTimeout.TryParse(text, out var after)
            ? new CancellationTokenSource(after, api.Options.Time) : null;

    private static string? Metadata(HttpRequest request, string name) =>
        request.Headers[MetadataPrefix + name] is [{ } value, ..] ? value
        : name == "authorization" && request.Headers.Authorization is [{ } token, ..] ? token
        : null;

    private static void Refuse(HttpResponse response, int status, GrpcStatusCode code, string message, bool isStream)
    {
        if (!response.HasStarted)
        {
            response.StatusCode = status;
            response.ContentType = "application/json";
        }

        using var writer = new Utf8JsonWriter(response.BodyWriter, LutraJson.WriterOptions);
        writer.WriteStartObject();
        if (isStream)
            writer.WriteStartObject("error");
        else
            writer.WriteString("error", message);
        writer.WriteNumber("code", (int)code);
        writer.WriteString("message", message);
        if (isStream)
            writer.WriteEndObject();
        writer.WriteEndObject();
    }

    private static int StatusOf(GrpcStatusCode code) => code switch
    {
        GrpcStatusCode.Cancelled => StatusCodes.Status499ClientClosedRequest,
        GrpcStatusCode.InvalidArgument or GrpcStatusCode.OutOfRange or GrpcStatusCode.FailedPrecondition => StatusCodes.Status400BadRequest,
        GrpcStatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        GrpcStatusCode.NotFound => StatusCodes.Status404NotFound,
        GrpcStatusCode.AlreadyExists or GrpcStatusCode.Aborted => StatusCodes.Status409Conflict,
        GrpcStatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        GrpcStatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        GrpcStatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        GrpcStatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
        GrpcStatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        _ => StatusCodes.Status500InternalServerError,
    };
}
