using System.Diagnostics;
using Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Grpc;

/// <summary>Continues the client's trace, as ASP.NET Core does for other requests.</summary>
internal static class GrpcTrace
{
    private const string SpanName = "Microsoft.AspNetCore.Hosting.HttpRequestIn";

    // Whoever listens to ASP.NET Core's requests sees gRPC calls, too.
    private static readonly ActivitySource requests = new("Microsoft.AspNetCore");

    /// <returns>Null if nobody traces the call.</returns>
    public static Activity? Begin(GrpcStream call)
    {
        var given = call.Find("traceparent");
        if (given is null && !requests.HasListeners())
            return null;
        var hasParent = ActivityContext.TryParse(given, call.Find("tracestate"), isRemote: true, out var parent);
        if (requests.StartActivity(SpanName, ActivityKind.Server, parent) is { } span)
        {
            span.DisplayName = call.Path.TrimStart('/');
            span.SetTag("rpc.system", "grpc");
            return span;
        }

        // The node's own spans belong to the trace all the same.
        return hasParent ? new Activity(SpanName).SetParentId(parent.TraceId, parent.SpanId, parent.TraceFlags).Start() : null;
    }

    public static void End(Activity? span, GrpcStatusCode? status)
    {
        if (span is null)
            return;
        span.SetTag("rpc.grpc.status_code", (int)(status ?? GrpcStatusCode.Cancelled));
        span.Dispose();
    }
}
