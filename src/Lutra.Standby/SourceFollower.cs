using System.Diagnostics;
using Lutra.Abstractions.Text;
using Lutra.Keyspace.Model;
using Lutra.Node;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Standby.Takeover;

namespace Lutra.Standby;

/// <summary>
/// Implements <c>--follow</c> in one node. Every node probes the source, and the leader runs a <see cref="FollowSession"/>. See
/// <c>docs/design/decisions/following.md</c>.
/// </summary>
internal sealed class SourceFollower : IFollower, IDisposable
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(10);

    // A session that fails sooner does not end the backoff.
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(3);

    private readonly FollowSettings settings;
    private readonly SourceCluster source;
    private readonly FollowStatus status = new();
    private volatile LutraNode? running;
    private string? exposure;

    public SourceFollower(FollowSettings settings)
    {
        (this.settings, Source) = (settings, settings.Source);
        source = new SourceCluster(settings, () => running is { } node ? StateOf(node) : null);
    }

    public string Source { get; }

    public bool HasCredentials => settings.User is not null || settings.Tls?.Files.CertificateFile is not null;

    public bool AlarmsDropAuth => source.Members.Any(member => SourceStatus.AlarmsDropAuth(member.Status));

    public async Task<SourcePosition> ReadPositionAsync() => (await source.ProbeAsync()).Position;

    public void AddTo(FollowReport report)
    {
        status.AddTo(report);
        report.Exposure = exposure;
    }

    /// <summary>Called before the node starts, so that its first report is complete.</summary>
    /// <param name="api">Null: there is no server.</param>
    public void Prepare(LutraNode node, Server.LutraServerOptions? api, Action<NodeEvent> log)
    {
        (running, exposure) = (node, api is null ? null : settings.ExposureOf(api.Tls));
        source.Notes.Load(new FollowContext(node, settings, status, log));
    }

    /// <summary>Runs until it is cancelled. Does not throw.</summary>
    public async Task RunAsync(LutraNode node, Action<NodeEvent> log, CancellationToken stop)
    {
        var context = new FollowContext(node, settings, status, log);
        if (exposure is not null)
            context.Warn($"This standby is more open than its source. {exposure}");
        try
        {
            WorkFile.DeleteAll(node.Options);
        }
        catch (Exception kept) when (kept is IOException or UnauthorizedAccessException)
        {
            context.Warn($"Cannot delete the files of an interrupted full sync: {kept.Message}");
        }

        await Task.WhenAll(MonitorAsync(context, stop), SurveyAsync(context, stop), LeadAsync(context, stop))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => source.Dispose();

    private static FollowState? StateOf(LutraNode node) => node.Lifecycle.Running?.Following.State;

    // What is wrong may be a file, a disk or a message of the source, and none of these may stop the node.
    private static string MessageOf(Exception failure) => PrintableText.Of(failure.Message);

    private async Task MonitorAsync(FollowContext context, CancellationToken stop)
    {
        while (true)
        {
            var interval = SlowInterval;
            try
            {
                if (StateOf(context.Node) is { IsReadOnly: false } final)
                {
                    await FormerSource.GuardAsync(context, source, final, stop);
                }
                else
                {
                    await ProbeAsync(context, stop);
                    interval = ProbeInterval;
                }
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                if (status.ProbeFailed(MessageOf(failure)))
                    context.Warn($"Cannot read the source: {MessageOf(failure)}");
            }

            await Task.Delay(interval, stop);
        }
    }

    // Any node may have to finish a takeover, so each keeps the members' addresses.
    private async Task SurveyAsync(FollowContext context, CancellationToken stop)
    {
        for (var interval = ProbeInterval; ; await Task.Delay(interval, stop))
        {
            if (StateOf(context.Node) is not { IsReadOnly: true })
                continue;

            // The probes and the session report failures.
            await ((Task)source.SurveyAsync(stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            source.Notes.Save(context);
            interval = SurveyInterval;
        }
    }

    private async Task ProbeAsync(FollowContext context, CancellationToken stop)
    {
        var askedAt = Stopwatch.GetTimestamp();
        var (member, position) = await source.ProbeAsync().WaitAsync(stop);
        var state = StateOf(context.Node);
        var isCopy = state is { IsStreaming: true } && state.SourceCluster == position.Cluster;
        status.Probed(askedAt, position.Revision, isCopy ? context.Node.Revision.Value : null);
        if (isCopy && DateTimeOffset.UtcNow - status.CurrentAt < SlowInterval)
            source.Notes.SizeBytes = member.Status.DbSizeInUse;
        status.ShowReplaced(state is { HasCopy: true } && state.SourceCluster != position.Cluster);
        if (state is { IsReadOnly: true })
            await SourceSteps.PerformAsync(context, member, SourceGuard.ClearAbandoned(state, position.Alarms), stop);
    }

    private async Task LeadAsync(FollowContext context, CancellationToken stop)
    {
        for (; ; await Task.Delay(RetryMin, stop))
        {
            if (TenureOf(context.Node) is not { } tenure)
            {
                status.ClearSessionFailure();
                continue;
            }

            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var watching = CancelWhenAsync(() => TenureOf(context.Node) != tenure, ended);
            var (session, began) = (new FollowSession(context, source), Stopwatch.GetTimestamp());
            try
            {
                await session.RunAsync(ended.Token);
            }
            catch (Exception failure) when (!ended.IsCancellationRequested)
            {
                if (status.SessionFailed(MessageOf(failure)))
                    context.Warn($"Following the source failed: {MessageOf(failure)}");
                source.Rotate();
                source.Refused = failure as RefusedDataException ?? source.Refused;
                if (session.HasWorked && Stopwatch.GetElapsedTime(began) > StableAfter)
                    source.Sessions.Reset();
                if (session.HasConnected)
                    source.Sessions.Grow();
                status.KeepSessionFailure(source.Sessions.Delay + source.Downloads.Delay);

                // A source that may be frozen must not wait long.
                var isUrgent = StateOf(context.Node)?.Phase is FollowPhase.Freezing or FollowPhase.Thawing;
                await Task.Delay(session.HasConnected && !isUrgent ? source.Sessions.Delay : 2 * ProbeInterval, ended.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception) when (!stop.IsCancellationRequested)
            {
                // Another node leads, or the cluster has taken over.
            }
            finally
            {
                await ended.CancelAsync();
                await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                status.ShowCopy(step: null);
                status.ShowObstacles([]);
            }
        }
    }

    /// <summary>What a session depends on; null unless this node leads and has something to do.</summary>
    private static (ulong Term, bool HasTakenOver)? TenureOf(LutraNode node) => (node.Standing, StateOf(node)) switch
    {
        (not { Role: NodeRole.Leader }, _) => null,
        (_, { IsForced: true } or { LastComparison.IsFinal: true }) => null,
        var (standing, state) => (standing!.Term, state is { IsReadOnly: false }),
    };

    private static async Task CancelWhenAsync(Func<bool> holds, CancellationTokenSource ended)
    {
        while (!holds())
            await Task.Delay(FollowContext.PollInterval, ended.Token);
        await ended.CancelAsync();
    }
}
