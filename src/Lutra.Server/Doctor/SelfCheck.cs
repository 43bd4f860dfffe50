using Lutra.Protocol.Operators;
using Lutra.Server.Doctor.Checks;
using Lutra.Server.Logging;
using Lutra.Tls;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Doctor;

/// <summary>
/// Checks the cluster every few seconds as this node sees it, for its log, metrics and health check. The other members are not asked: their
/// connections show whether they answer. A node without a server runs it too, so it must not need ASP.NET Core.
/// </summary>
internal sealed class SelfCheck : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SummaryInterval = TimeSpan.FromDays(1);

    private readonly LutraNode node;
    private readonly NodeHistory history;
    private readonly LargestPrefixes? prefixes;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly FindingLog findings;
    private readonly LogInterval failures;
    private readonly EndedLeases endedLeases = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly Task checking;

    private NodeStatus? status;
    private IReadOnlyList<ClusterMember> members = [];
    private long? summarized;
    private volatile IReadOnlyList<Finding> latest = [];
    private volatile IReadOnlyList<Finding> faults = [];

    /// <summary>For a node without a server.</summary>
    public SelfCheck(LutraNode node, ILogger logger)
        : this(node, server: null, clientTls: () => null, prefixes: null, logger)
    {
    }

    /// <param name="server">Null: the node has none.</param>
    /// <param name="clientTls">Returns the certificates of the address for clients; null without TLS.</param>
    /// <param name="prefixes">For a daily summary in the log; null: none is written.</param>
    public SelfCheck(
        LutraNode node, LutraServerOptions? server, Func<Credentials?> clientTls, LargestPrefixes? prefixes, ILogger logger)
    {
        this.node = node;
        this.prefixes = prefixes;
        this.logger = logger;
        time = server?.Rest.Time ?? TimeProvider.System;
        history = new NodeHistory(node, time);
        Reports = new OwnReports(node, server, history, clientTls);
        findings = new FindingLog(logger, time, isPrompt: server is not null);
        failures = new LogInterval(time);
        checking = RunAsync();
    }

    public OwnReports Reports { get; }

    /// <summary>The findings of the last check. Thread-safe.</summary>
    public IReadOnlyList<Finding> Findings => latest;

    /// <summary>The findings of the last check that affect health and have lasted. Thread-safe.</summary>
    public IReadOnlyList<Finding> Faults => faults;

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await checking;
        stopping.Dispose();
        await history.DisposeAsync();
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping.Token))
                await CheckAsync();
        }
        catch (OperationCanceledException)
        {
            // The server or the host stops.
        }
    }

    private async Task CheckAsync()
    {
        try
        {
            await AskAsync();
            if (status?.Cluster is null)
                return;
            endedLeases.Forget(node);
            var report = await Reports.CreateAsync(status, isForRoot: true, stopping.Token);
            var own = ReportedMember.Own(node.Standing, members, report);
            ReportedMember[] all = [.. members.Select(member => member.Id == own.Member.Id ? own : ReportedMember.SeenBy(report, member))];
            var cluster = new ClusterView(report, all, node.Options.Names) { Quotas = node.Host.QuotaUses };
            latest = ClusterCheck.Run(cluster);
            findings.Update(latest, cluster);
            faults = [.. latest.Where(finding => finding.AffectsHealth && findings.HasLasted(finding))];
            var isSummarized = summarized is { } last && time.GetElapsedTime(last) < SummaryInterval;
            if (prefixes is null || status.LeaderLabel is null || isSummarized)
                return;
            summarized = time.GetTimestamp();
            var summary = ClusterSummary.Of(cluster, await prefixes.ForLogAsync());
            logger.Summary($"{summary.Headline}. {summary.Detail} {string.Join(' ', summary.Facts.Select(fact => $"{fact.Name}: {fact.Text}"))}");
        }
        catch (LutraException)
        {
            // The node has not started, or has stopped.
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // Otherwise the last findings would stand for good, and stopping the application would throw.
            if (failures.TryBegin())
                logger.RequestFailed("The node's check of itself", failure);
        }
    }

    /// <summary>Keeps the previous answers if the node's loop hangs. Its report says that it does.</summary>
    private async Task AskAsync()
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        late.CancelAfter(Interval);
        try
        {
            (status, members) = (await node.StatusAsync(late.Token), (await node.MembersAsync(late.Token)).Members);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
        }
    }
}
