using Google.Protobuf;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;
using ServingStatus = Lutra.Protocol.Etcd.HealthCheckResponse.Types.ServingStatus;

namespace Lutra.Server.Etcd.Health;

/// <summary>
/// <c>grpc.health.v1.Health</c>. Only the server as a whole (the empty service name) has a status: a node serves once it belongs to a
/// cluster, until it begins to stop.
/// </summary>
internal static class HealthService
{
    private const string Service = "/grpc.health.v1.Health/";
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    public static IEnumerable<EtcdMethod> Methods =>
    [
        ProtoMethod.Unary(Service + "Check", RequiredAccess.None, V3.HealthCheckRequest.Parser, Check) with { RequiresCluster = false },
        ProtoMethod.ServerStreaming(Service + "Watch", RequiredAccess.None, V3.HealthCheckRequest.Parser, WatchAsync) with { RequiresCluster = false },
    ];

    private static ValueTask<IMessage> Check(EtcdCall call, V3.HealthCheckRequest request) => request.Service.Length == 0
        ? new(new V3.HealthCheckResponse { Status = StatusOf(call) })
        : throw new GrpcException(GrpcStatusCode.NotFound, "unknown service");

    private static async Task WatchAsync(EtcdCall call, V3.HealthCheckRequest request)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping, call.Api.Draining);
        try
        {
            await SendChangesAsync(call, request, stop.Token);
        }
        catch (OperationCanceledException) when (!call.Cancellation.IsCancellationRequested)
        {
            await call.SendAsync(new V3.HealthCheckResponse { Status = ServingStatus.NotServing });
            throw new GrpcException(EtcdErrors.Stopped);
        }
    }

    private static async Task SendChangesAsync(EtcdCall call, V3.HealthCheckRequest request, CancellationToken stop)
    {
        using var looks = new PeriodicTimer(LookInterval, call.Api.Options.Time);
        ServingStatus? told = null;
        do
        {
            var now = request.Service.Length == 0 ? StatusOf(call) : ServingStatus.ServiceUnknown;
            if (now == told)
                continue;
            told = now;
            await call.SendAsync(new V3.HealthCheckResponse { Status = now });
            if (!await call.Reply.FlushAsync(stop))
                return;
        }
        while (await looks.WaitForNextTickAsync(stop));
    }

    private static ServingStatus StatusOf(EtcdCall call) =>
        call.Node.Standing is { Role: not NodeRole.Learner } && !call.Api.Draining.IsCancellationRequested ? ServingStatus.Serving : ServingStatus.NotServing;
}
