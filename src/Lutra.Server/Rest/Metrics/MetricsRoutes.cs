using Lutra.Server.Calls.Auth;
using Lutra.Server.Metrics;
using Lutra.Server.Rest.Replies;
using Lutra.Tls;

namespace Lutra.Server.Rest.Metrics;

/// <summary>
/// Metrics for Prometheus, in its text format 0.0.4 or as OpenMetrics. Without a node in this process there are only the process's own.
/// </summary>
internal static class MetricsRoutes
{
    // Scrapers give up after ten seconds by default. If the node's loop hangs, they still get the other metrics.
    private static readonly TimeSpan LoopTimeout = TimeSpan.FromSeconds(2);

    public static RestRoute[] All => [RestRoute.Get("/metrics", RequiredAccess.None, GetAsync) with { Audience = Audience.Monitoring }];

    private static async Task GetAsync(RestCall call)
    {
        call.Http.Response.Headers.Vary = "Accept";
        string? accept = call.Http.Request.Headers.Accept;
        var node = call.Api.Node;
        var report = await node.ReportAsync(LoopTimeout, call.Aborted);
        using var turn = await call.Client.TurnAsync(call.Aborted);
        var text = new MetricsText(accept is not null && accept.Contains("application/openmetrics-text", StringComparison.OrdinalIgnoreCase));
        ConsensusMetrics.Write(text, report);
        StoreMetrics.Write(text, report);
        EtcdMetrics.Write(text, report, call.Api.GrpcCounters is null ? null : node.Standing);
        if (call.Api.GrpcCounters is { } calls)
            GrpcMetrics.Write(text, calls);

        var isOpen = !node.Auth.IsEnabled && call.Api is { RequiresCertificates: false, Authenticator.Demand: null };
        ClientMetrics.Write(text, node.Clients, call.Api.ConnectionsMax, showsPrefixes: isOpen);
        BlockCacheMetrics.Write(text, node.Lifecycle.Running?.BlockCache);
        QuotaMetrics.Write(text, node.Lifecycle.Running?.QuotaUses ?? []);
        FindingMetrics.Write(text, call.Api.Findings());
        CertificateMetrics.Write(text, call.Api.Certificates, node.Lifecycle.Running?.Tls as PeerTls);
        text.One(
            "lutra_access_log_dropped_total", MetricKind.Counter, "Lines that could not be written to the access log.",
            node.Lifecycle.Audit.Access?.Dropped?.Count ?? 0);
        text.One(
            "lutra_log_dropped_total", MetricKind.Counter, "Lines that a slow or failing log sink has missed.",
            node.Lifecycle.LogQueue.Dropped.Lines);
        call.Api.HttpMetrics.Write(text);
        call.Api.ProcessMetrics.Write(text);
        RestOutput.Send(call.Http.Response, text.ContentType, text.ToBytes());
    }
}
