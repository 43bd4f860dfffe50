using Lutra.Node.Model.Reports;
using Lutra.Protocol.Operators;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Doctor.Checks;
using Lutra.Server.Rest;
using Lutra.Tls;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Doctor;

/// <summary>Serves the reports of all members and the findings, for the console and for <c>lutra doctor</c>.</summary>
internal sealed class ClusterReports : IAsyncDisposable
{
    private readonly LutraNode node;
    private readonly OwnReports own;
    private readonly MemberReports members;
    private readonly LargestPrefixes prefixes;

    /// <param name="clientTls">Returns the certificates of the address for clients; null without TLS.</param>
    public ClusterReports(LutraNode node, LutraServerOptions options, Func<Credentials?> clientTls, ILogger logger)
    {
        this.node = node;
        members = new MemberReports(node);
        prefixes = new LargestPrefixes(node, options.Rest.Time);
        Check = new SelfCheck(node, options, clientTls, prefixes, logger);
        own = Check.Reports;
        node.Reporter.AddServerSections = own.AddServerSections;
        Routes =
        [
            RestRoute.Get(OperatorPaths.Doctor, RequiredAccess.User, SendFindingsAsync) with { IsNodeStatus = true },
            RestRoute.Get(OperatorPaths.DoctorCluster, RequiredAccess.User, SendClusterAsync) with { IsNodeStatus = true },
            RestRoute.Get(OperatorPaths.Clients, RequiredAccess.User, SendClientsAsync) with { IsNodeStatus = true },
            RestRoute.Get(OperatorPaths.Usage, RequiredAccess.Keys, UsageRoute.SendAsync),
        ];
    }

    /// <summary>These routes serve Lutra's own programs, so openapi.json leaves them out.</summary>
    public IReadOnlyList<RestRoute> Routes { get; }

    public SelfCheck Check { get; }

    public ValueTask DisposeAsync()
    {
        node.Reporter.AddServerSections = null;
        return Check.DisposeAsync();
    }

    /// <summary>What this node knows of its cluster, with a report of every member that answers and what is wrong.</summary>
    public async Task SendClusterAsync(RestCall call)
    {
        call.RequireNoQuery();
        var status = await call.Node.StatusAsync(call.Aborted);
        var (asked, cluster) = await CollectAsync(call, status, IsRoot(call), own.Timeout);
        var findings = ClusterCheck.Run(cluster);
        var summary = ClusterSummary.Of(cluster, cluster.Prefixes).WithProblem(findings);

        // The summary names the costliest. All of them would be most of the response.
        foreach (var report in cluster.Reports.Append(cluster.Own))
            report.ClientUses = null;
        var reply = new ClusterReply
        {
            Asked = asked.Id,
            Cluster = status.Cluster,
            ClusterName = status.ClusterName,
            Node = cluster.Own,
            Headline = summary.Headline,
            Detail = summary.Detail,
            Facts = [.. summary.Facts],
            Findings = [.. findings],
            Members = [.. cluster.Members.Select(MemberReply.Of)],
        };
        call.Reply(reply, DoctorJson.Format.ClusterReply);
    }

    private async Task SendFindingsAsync(RestCall call)
    {
        call.RequireNoQuery();
        var (_, cluster) = await CollectAsync(call, await call.Node.StatusAsync(call.Aborted), IsRoot(call), own.Timeout);
        var reachable = cluster.Members.Count(member => !member.IsSilent && member.Member.HasStarted);
        var reply = new DoctorReply(cluster.Members.Count, reachable, [.. ClusterCheck.Run(cluster)]);
        call.Reply(reply, OperatorJson.Default.DoctorReply);
    }

    /// <summary>
    /// Only reports for root have the clients, so this node asks for those and leaves out what the caller may not see. It waits longer than
    /// a check does, because the clients of an overloaded member matter most.
    /// </summary>
    private async Task SendClientsAsync(RestCall call)
    {
        call.RequireNoQuery();
        var (_, cluster) = await CollectAsync(call, await call.Node.StatusAsync(call.Aborted), isForRoot: true, OwnReports.TimeoutMax);
        var onlyUser = IsRoot(call) ? null : call.Node.Caller.Name ?? "";
        call.Reply(ClusterClients.ReplyOf(cluster, onlyUser), DoctorJson.Format.ClientsReply);
    }

    private async Task<(ClusterMember Asked, ClusterView Cluster)> CollectAsync(
        RestCall call, NodeStatus status, bool isForRoot, TimeSpan timeout)
    {
        var list = status.Cluster is null ? [] : (await call.Node.MembersAsync(call.Aborted)).Members;
        var report = await own.CreateAsync(status, isForRoot, call.Aborted);
        var asked = ReportedMember.Own(node.Standing, list, report);
        var all = await Task.WhenAll(list.Select(member =>
            member.Id == asked.Member.Id ? Task.FromResult(asked) : members.AskAsync(member, report, isForRoot, timeout, call.Aborted)));
        var largest = status.Cluster is null ? [] : await prefixes.ReadableByAsync(call);
        return (asked.Member, new ClusterView(report, all, node.Options.Names) { Prefixes = largest, Quotas = QuotasReadableBy(call) });
    }

    private QuotaUse[] QuotasReadableBy(RestCall call) =>
        [.. (node.Lifecycle.Running?.QuotaUses ?? []).Where(use => node.Auth.CheckRead(call.Node.Caller, use.Quota.Range) is null)];

    private static bool IsRoot(RestCall call) => !call.Node.IsRestricted;
}
