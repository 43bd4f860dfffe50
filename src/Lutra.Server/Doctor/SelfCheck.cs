using Lutra.Protocol;
using Lutra.Server.Doctor.Checks;
using Lutra.Server.Logging;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Doctor;

/// <summary>
/// Checks the cluster every few seconds as this node sees it, for its log and metrics. The other members are not asked: their connections
/// show whether they answer.
/// </summary>
internal sealed class SelfCheck : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SummaryInterval = TimeSpan.FromDays(1);

    private readonly Func<LutraNode?> node;
    private readonly OwnReports reports;
    private readonly LargestPrefixes prefixes;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly FindingLog findings;
    private readonly EndedLeases endedLeases = new();
    private readonly CancellationTokenSource stopping = new();
    private readonly Task checking;

    private NodeStatus? status;
    private IReadOnlyList<ClusterMember> members = [];
    private long? summarized;
    private volatile IReadOnlyList<Finding> latest = [];

    public SelfCheck(Func<LutraNode?> node, OwnReports reports, LargestPrefixes prefixes, ILogger logger, TimeProvider time)
    {
        (this.node, this.reports, this.prefixes, this.logger, this.time) = (node, reports, prefixes, logger, time);
        findings = new FindingLog(logger, time);
        checking = CheckAsync();
    }

    /// <summary>The findings of the last check. Thread-safe.</summary>
    public IReadOnlyList<Finding> Findings => latest;

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await checking;
        stopping.Dispose();
    }

    private async Task CheckAsync()
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping.Token))
            {
                if (node() is { } local)
                    await CheckAsync(local);
            }
        }
        catch (OperationCanceledException)
        {
            // The server stops.
        }
    }

    private async Task CheckAsync(LutraNode local)
    {
        try
        {
            await AskAsync(local);
            if (status?.Cluster is null)
                return;
            endedLeases.Forget(local);
            var report = await reports.CreateAsync(status, isForRoot: true, stopping.Token);
            var own = ReportedMember.Own(local.Standing, members, report);
            ReportedMember[] all = [.. members.Select(member => member.Id == own.Member.Id ? own : ReportedMember.SeenBy(report, member))];
            var cluster = new ClusterView(report, all, local.Options.Names) { Quotas = local.Host.QuotaUses };
            latest = ClusterCheck.Run(cluster);
            findings.Update(latest, cluster);
            if (status.LeaderLabel is null || (summarized is { } last && time.GetElapsedTime(last) < SummaryInterval))
                return;
            summarized = time.GetTimestamp();
            var summary = ClusterSummary.Of(cluster, await prefixes.ForLogAsync());
            logger.Summary($"{summary.Headline}. {summary.Detail} {string.Join(' ', summary.Facts.Select(fact => $"{fact.Name}: {fact.Text}"))}");
        }
        catch (LutraException)
        {
            // The node has not started, or has stopped.
        }
    }

    /// <summary>Keeps the previous answers if the node's loop hangs. Its report says that it does.</summary>
    private async Task AskAsync(LutraNode local)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        late.CancelAfter(Interval);
        try
        {
            (status, members) = (await local.StatusAsync(late.Token), (await local.MembersAsync(late.Token)).Members);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
        }
    }
}
