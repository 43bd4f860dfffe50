using System.Globalization;
using Lutra.Protocol;
using Lutra.Server.Diagnostics;
using Lutra.Server.Etcd.Errors;
using Lutra.Server.Http2;
using Lutra.Server.Http2.Hpack;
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
        var ended = await EndAsync(call, counters);
        GrpcTrace.End(span, ended);
        counters?.End(began, ended ?? GrpcStatusCode.Cancelled);
    }

    private static int? RefusalOf(GrpcStream call) =>
        call.Head.Method != "POST" ? StatusCodes.Status405MethodNotAllowed
        : !IsProtobuf(call.Find("content-type")!) ? StatusCodes.Status415UnsupportedMediaType
        : null;

    /// <summary>Runs the call and sends its status. Returns null if the client has disconnected.</summary>
    private async Task<GrpcStatusCode?> EndAsync(GrpcStream call, GrpcMethodCounters? counters)
    {
        var isLutraClient = call.Find(LutraHeaders.GrpcClient) is not null;
        var reply = new GrpcMessageWriter(call, isLutraClient ? lutraHeaders : headers, counters);
        LutraException? refusal = null;
        var (code, message) = (GrpcStatusCode.Ok, "");
        try
        {
            await RunAsync(call, call.Method ?? throw Unknown(call.Path), reply, counters);
        }
        catch (GrpcException ended)
        {
            (code, message) = (ended.Code, ended.Message);
            refusal = ended.Refusal;
        }
        catch (LutraException refused)
        {
            var ended = EtcdErrorMap.Of(refused, writes: false);
            (code, message, refusal) = (ended.Code, ended.Message, refused);
        }
        catch (Exception) when (call.Aborted.IsCancellationRequested)
        {
            // The client disconnected or cancelled the call.
            reply.Drop();
            return null;
        }
        catch (Exception failure)
        {
            logger.EtcdCallFailed(call.Path, failure);
            (code, message) = (GrpcStatusCode.Internal, "internal error: see the node's log");
        }

        reply.End(GrpcTrailers.Of(code, message, isLutraClient ? refusal : null));
        return code;
    }

    private async Task RunAsync(GrpcStream call, EtcdMethod method, GrpcMessageWriter reply, GrpcMethodCounters? counters)
    {
        if (call is { IsLongRunning: true, MustBeShort: true })
            throw EtcdErrors.TooManyRequests;
        var encoding = EncodingOf(call, reply);
        using var deadline = DeadlineOf(call, method);
        using var requests = new GrpcMessageReader(call.Body, call.Connection.Client, encoding, api.Options.MessageSizeBytesMax, counters, method.IsShort);
        if (method is SingleRequestMethod)
            await ReadOnlyMessageAsync(requests, deadline, call.Aborted);
        await new EtcdInvocation(api, call.Connection.Client, call.Find, call.User, reply, deadline, call.Aborted).RunAsync(method, requests);
    }

    private static async ValueTask ReadOnlyMessageAsync(GrpcMessageReader requests, CancellationTokenSource? deadline, CancellationToken aborted)
    {
        try
        {
            await requests.ReadOnlyMessageAsync(deadline?.Token ?? aborted);
        }
        catch (OperationCanceledException) when (deadline is { IsCancellationRequested: true })
        {
            throw EtcdErrors.DeadlineExceeded;
        }
    }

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

    private static GrpcEncoding EncodingOf(GrpcStream call, GrpcMessageWriter reply)
    {
        switch (call.Find("grpc-encoding"))
        {
            case null or "identity":
                return GrpcEncoding.Identity;
            case "gzip":
                return GrpcEncoding.Gzip;
            case var other:
                reply.Headers = encodingHeaders;
                throw new GrpcException(GrpcStatusCode.Unimplemented, $"grpc: Decompressor is not installed for grpc-encoding \"{Shown(other)}\"");
        }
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
