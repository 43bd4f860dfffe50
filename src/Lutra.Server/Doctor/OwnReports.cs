using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Reports;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Auth.Workloads;
using Lutra.Server.Text;
using Lutra.Tls;

namespace Lutra.Server.Doctor;

/// <summary>The report of this node, with the sections that only its server knows.</summary>
/// <param name="server">Null: the node has none.</param>
/// <param name="clientTls">Returns the certificates of the address for clients; null without TLS.</param>
internal sealed class OwnReports(LutraNode node, LutraServerOptions? server, NodeHistory history, Func<Credentials?> clientTls)
{
    private const int HostsMax = 20;

    private static readonly TimeSpan TimeoutMin = TimeSpan.FromSeconds(1.5);

    // Shorter than the silence after which a peer's connection is closed, and than the difference between clocks that is reported.
    public static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(4);

    private readonly int connectionsMax = server?.EffectiveConnectionsMax ?? 0;
    private readonly Lazy<string> tokens = new(() => DescribeTokens(server!));

    /// <summary>How long a node may take to report. The election timeout says which pauses the operator expects.</summary>
    public TimeSpan Timeout => TimeSpan.FromMilliseconds(
        Math.Clamp(1.5 * node.Options.ElectionTimeoutMillis, TimeoutMin.TotalMilliseconds, TimeoutMax.TotalMilliseconds));

    public async ValueTask<MemberReport> CreateAsync(NodeStatus status, bool isForRoot, CancellationToken stop)
    {
        var report = node.Reporter.Create(node.Host, status, await node.ReportAsync(Timeout, stop), isForRoot);
        AddServerSections(report, isForRoot);
        return report;
    }

    public void AddServerSections(MemberReport report, bool isForRoot)
    {
        report.Samples = history.Read();
        report.OpenPeers = OpenPeers.Of(node, server, clientTls());
        if (node.Lifecycle.Audit.Access?.Dropped is { } lost && report.Now - lost.Last < TimeSpan.FromHours(1))
            report.AccessLogLoss = Figures.Count(lost.Count, "line") + (isForRoot ? $" ({lost.Reason})" : "");
        if (server is not { } options)
            return;
        report.Settings.RequestBytesMax = Math.Min(options.Rest.RequestSizeBytesMax, options.Etcd.RequestSizeBytesMax);
        report.Settings.TransactionOperationsMax = options.Etcd.TransactionOperationsMax;
        report.Settings.Tokens = tokens.Value;
        report.Settings.ClientTls = options.Tls is not null;
        report.Settings.ClientCertificateRequired = options.Tls?.ClientCertificateRequired;
        if (clientTls() is { } credentials)
        {
            report.AddCertificates(credentials, node.Options.Address, forPeers: false, isForRoot);
            var old = credentials.Connections.OpenedUnderOtherCa(credentials.Current.Own!.TargetCertificate);
            report.OldConnections = old.Length;
            report.OldConnectionHosts = isForRoot && old.Length > 0 ? string.Join(", ", old.Distinct().Order().Take(HostsMax)) : null;
            report.CertificateEnd = credentials.Current.Own?.TargetCertificate.NotAfter;
        }

        report.FailingIssuers = [.. WorkloadVerifier.Of(node, options.Auth.Time).Check(isForRoot)];
        var clients = node.Clients;
        report.AddLimit(CapacityWarning.OfLimit(
            "client connections", clients.Connections, connectionsMax, "Spread the clients over more nodes. Check the open file limit."));
        if (isForRoot)
            HeaviestClients.AddTo(report, clients.Report());
    }

    private static string DescribeTokens(LutraServerOptions options)
    {
        if (options.Auth.Jwt is not { } jwt)
            return "simple";
        using var key = new JwtKey(jwt);
        return $"{key.Method} with the key {key.Fingerprint()}";
    }
}
