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
        var methods = new MetricSeries<GrpcMethodCounters>(text, counters.InOrder, LabelsOf);
        methods.Write("grpc_server_started_total", MetricKind.Counter, "RPCs started.", method => method.Started.Value);
        text.Family("grpc_server_handled_total", MetricKind.Counter, "RPCs completed, by status code.");
        foreach (var method in counters.InOrder)
        {
            for (var code = 0; code < CodeNames.Length; code++)
                text.Sample(method.Handled((GrpcStatusCode)code), ["grpc_code", CodeNames[code], .. LabelsOf(method)]);
        }

        methods.Write(
            "grpc_server_msg_received_total", MetricKind.Counter, "gRPC messages received from clients.",
            method => method.MessagesReceived.Value);
        methods.Write(
            "grpc_server_msg_sent_total", MetricKind.Counter, "gRPC messages sent to clients.", method => method.MessagesSent.Value);
        methods.WriteHistograms(
            "grpc_server_handling_seconds", "RPC duration, for methods that have been called.",
            method => method.Started.Value > 0 ? method.Duration?.Read() : null);
        text.One("etcd_network_client_grpc_received_bytes_total", MetricKind.Counter, "Bytes received from gRPC clients.", counters.ReceivedBytes.Value);
        text.One("etcd_network_client_grpc_sent_bytes_total", MetricKind.Counter, "Bytes sent to gRPC clients.", counters.SentBytes.Value);
        text.One(
            "etcd_debugging_mvcc_watch_stream_total", MetricKind.Gauge, "Open watch streams.",
            counters.Of("/etcdserverpb.Watch/Watch") is { } watch ? watch.Started.Value - Ended(watch) : null);
    }

    private static string[] LabelsOf(GrpcMethodCounters method) =>
        ["grpc_method", method.Method, "grpc_service", method.Service, "grpc_type", method.Type];

    private static long Ended(GrpcMethodCounters method) => Enum.GetValues<GrpcStatusCode>().Sum(method.Handled);
}
