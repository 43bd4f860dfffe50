using System.Globalization;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Http;
using Lutra.Server.Calls;
using Lutra.Server.Transport.Http2;
using Lutra.Server.Transport.Http2.Hpack;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Answers gRPC calls: finds the method by its path and turns every failure into a status.</summary>
internal sealed class GrpcServer(EtcdApi api, ILogger logger)
{
    private const string MediaType = "application/grpc";

    private static readonly HeaderField[] headers =
    [
        new(":status", "200") { IsShared = true },
        new("content-type", MediaType) { IsShared = true },
    ];

    private static readonly HeaderField[] lutraHeaders = [.. headers, new(LutraHeaders.GrpcServer, LutraVersion.Text) { IsShared = true }];
    private static readonly HeaderField[] degradedHeaders = [.. lutraHeaders, new(LutraHeaders.Degraded, "1") { IsShared = true }];
    private static readonly HeaderField[] encodingHeaders = [.. headers, new("grpc-accept-encoding", "identity,gzip")];

    public static bool IsCall(RequestHead head) => head.Find("content-type")?.StartsWith(MediaType, StringComparison.OrdinalIgnoreCase) == true;

    public EtcdMethod? Find(string path) => api.Methods.GetValueOrDefault(path);

    /// <summary>Answers the call. It never throws.</summary>
    public async Task AnswerAsync(GrpcStream call)
    {
        if (RefusalOf(call) is { } status)
        {
            call.End([new(":status", status.ToString(CultureInfo.InvariantCulture))]);
            return;
        }

        var counters = api.Counters.Of(call.Path);
        var began = counters?.Begin() ?? 0;
        var span = GrpcTrace.Begin(call);
        var isLutraClient = call.Find(LutraHeaders.GrpcClient) is not null;
        var replyHeaders = !isLutraClient ? headers : api.Node.IsDegraded ? degradedHeaders : lutraHeaders;
        var reply = new GrpcMessageWriter(call, replyHeaders, counters);
        CancellationTokenSource? deadline = null;
        GrpcStatusCode? ended = GrpcStatusCode.Ok;
        var isInvoked = false;
        try
        {
            var method = MethodOf(call);
            var client = call.Connection.Client;
            client.LatestRequest = method.Path;
            using var requests = new GrpcMessageReader(
                call.Body, client, IsGzip(call, reply), api.Options.MessageSizeBytesMax, counters, method.IsShort);
            deadline = DeadlineOf(call, method);
            if (method is SingleRequestMethod)
                await requests.ReadOnlyMessageAsync(deadline?.Token ?? call.Aborted);
            isInvoked = true;
            await new EtcdInvocation(api, client, call.Head.Find, call.Certificate, reply, deadline, call.Aborted).RunAsync(method, requests);
            reply.End(GrpcTrailers.Of(GrpcStatusCode.Ok, "", null));
        }
        catch (Exception failure)
        {
            var error = EtcdInvocation.ErrorOf(failure, call.Path, logger, deadline, call.Aborted);
            ended = error?.Code;
            if (!isInvoked && error is not null)
                call.Connection.Client.CountFailure(call.Method?.Path ?? FailedCalls.UnknownRequest, EtcdInvocation.CodeOf(error));
            if (error is null)
                reply.Drop();
            else
                reply.End(GrpcTrailers.Of(error.Code, error.Message, isLutraClient ? error.Refusal : null));
        }

        deadline?.Dispose();
        GrpcTrace.End(span, ended);
        counters?.End(began, ended ?? GrpcStatusCode.Cancelled);
    }

    private static int? RefusalOf(GrpcStream call) =>
        call.Head.Method != "POST" ? StatusCodes.Status405MethodNotAllowed
        : !IsProtobuf(call.Find("content-type")!) ? StatusCodes.Status415UnsupportedMediaType
        : null;

    private EtcdMethod MethodOf(GrpcStream call) =>
        call is { MustBeShort: true, IsLongRunning: true }
            ? throw new GrpcException(EtcdErrors.TooManyRequests)
            : call.Method ?? throw Unknown(call.Path);

    private GrpcException Unknown(string path)
    {
        var slash = path.LastIndexOf('/');
        if (slash < 1)
            return new GrpcException(GrpcStatusCode.Unimplemented, "malformed method name");
        var service = path[1..slash];
        return new GrpcException(
            GrpcStatusCode.Unimplemented,
            api.Services.Contains(service) ? $"unknown method {Shown(path[(slash + 1)..])} for service {service}" : $"unknown service {Shown(service)}");
    }

    // Of requests. Replies are never compressed: clients do not ask for it, and it costs more than it saves.
    private static bool IsGzip(GrpcStream call, GrpcMessageWriter reply)
    {
        var encoding = call.Find("grpc-encoding");
        if (encoding is null or "identity" or "gzip")
            return encoding == "gzip";
        reply.Headers = encodingHeaders;
        throw new GrpcException(
            GrpcStatusCode.Unimplemented, $"grpc: Decompressor is not installed for grpc-encoding \"{Shown(encoding)}\"");
    }

    /// <returns>Null: no deadline, or a short call would hardly reach it. A timer for each call costs more than some calls.</returns>
    private CancellationTokenSource? DeadlineOf(GrpcStream call, EtcdMethod method)
    {
        if (call.Find("grpc-timeout") is not { } timeout)
            return null;
        if (!GrpcTimeout.TryParse(timeout, out var after))
            throw new GrpcException(GrpcStatusCode.Internal, $"malformed grpc-timeout: \"{Shown(timeout)}\"");
        return method.IsShort && after >= api.RequestTimeout ? null : new CancellationTokenSource(after, api.Options.Time);
    }

    private static bool IsProtobuf(string contentType)
    {
        var rest = contentType.AsSpan(MediaType.Length);
        return rest.IsEmpty || rest[0] is ';' or ' ' || rest.StartsWith("+proto", StringComparison.OrdinalIgnoreCase);
    }

    private static string Shown(string given) => given.Length <= 128 ? given : given[..128];
}
