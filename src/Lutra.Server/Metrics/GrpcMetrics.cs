using Lutra.Protocol.Etcd;

namespace Lutra.Server.Metrics;

/// <summary>gRPC calls under the names that dashboards for etcd and gRPC servers use. docs/reference/metrics.md describes each.</summary>
internal static class GrpcMetrics
{
    // Go's names, in the order of the codes.
    private static readonly string[] CodeNames =
    [
        "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists", "PermissionDenied", "ResourceExhausted",
        "FailedPrecondition", "Aborted", "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated",
    ];

    public static void Write(MetricsText text, GrpcCounters counters)
    {
        text.Family("grpc_server_started_total", MetricKind.Counter, "RPCs started.");
        foreach (var method in counters.InOrder)
            text.Sample(method.Started.Value, "grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type);
        text.Family("grpc_server_handled_total", MetricKind.Counter, "RPCs completed, by status code.");
        foreach (var method in counters.InOrder)
        {
            for (var code = 0; code < CodeNames.Length; code++)
                text.Sample(method.Handled((GrpcStatusCode)code), "grpc_code", CodeNames[code], "grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type);
        }

        text.Family("grpc_server_msg_received_total", MetricKind.Counter, "gRPC messages received from clients.");
        foreach (var method in counters.InOrder)
            text.Sample(method.MessagesReceived.Value, "grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type);
        text.Family("grpc_server_msg_sent_total", MetricKind.Counter, "gRPC messages sent to clients.");
        foreach (var method in counters.InOrder)
            text.Sample(method.MessagesSent.Value, "grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type);
        text.Family("grpc_server_handling_seconds", MetricKind.Histogram, "RPC duration, for methods that have been called.");
        foreach (var method in counters.InOrder.Where(method => method is { Started.Value: > 0, Duration: not null }))
            text.Sample(method.Duration!.Read(), "grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type);
        text.One("etcd_network_client_grpc_received_bytes_total", MetricKind.Counter, "Bytes received from gRPC clients.", counters.ReceivedBytes.Value);
        text.One("etcd_network_client_grpc_sent_bytes_total", MetricKind.Counter, "Bytes sent to gRPC clients.", counters.SentBytes.Value);
        text.One(
            "etcd_debugging_mvcc_watch_stream_total", MetricKind.Gauge, "Open watch streams.",
            counters.Of("/etcdserverpb.Watch/Watch") is { } watch ? watch.Started.Value - Ended(watch) : null);
    }

    private static long Ended(GrpcMethodCounters method)
    {
        var ended = 0L;
        for (var code = 0; code < CodeNames.Length; code++)
            ended += method.Handled((GrpcStatusCode)code);
        return ended;
    }
}
