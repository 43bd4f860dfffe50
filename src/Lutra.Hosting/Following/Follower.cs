using System.Diagnostics;
using Lutra.Keyspace.Following;
using Lutra.Node;

namespace Lutra.Hosting.Following;

/// <summary>
/// Implements <c>--follow</c> in one node. Every node probes the source, and the leader runs a <see cref="FollowSession"/>. See
/// <c>docs/decisions/following.md</c>.
/// </summary>
internal sealed class Follower(FollowSettings settings) : IFollower, IDisposable
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(30);

    private readonly SourceCluster source = new(settings);
    private readonly FollowStatus status = new();

    public string Source { get; } = settings.Source;

    public bool HasCredentials => settings.User is not null || settings.Tls?.Files.CertificateFile is not null;

    public bool AlarmsDropAuth => source.Members.Any(member => member.AlarmsDropAuth);

    public async Task<SourcePosition> ReadPositionAsync() => (await source.ProbeAsync()).Position;

    public void AddTo(FollowReport report) => status.AddTo(report);

    /// <summary>Runs until it is cancelled. Does not throw.</summary>
    public async Task RunAsync(LutraNode node, Action<NodeEvent> log, CancellationToken stop)
    {
        var context = new FollowContext(node, settings, status, log);
        try
        {
            WorkFile.DeleteAll(node.Options);
        }
        catch (Exception kept) when (kept is IOException or UnauthorizedAccessException)
        {
            context.Warn($"Cannot delete the files of an interrupted copy: {kept.Message}");
        }

        await Task.WhenAll(MonitorAsync(context, stop), LeadAsync(context, stop)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => source.Dispose();

    private static FollowState? StateOf(LutraNode node) => node.Lifecycle.Running?.Following.State;

    // What is wrong may be a file, a disk or a message of the source, and none of these may stop the node.
    private static string MessageOf(Exception failure) => Node.PrintableText.Of(failure.Message);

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

    private async Task ProbeAsync(FollowContext context, CancellationToken stop)
    {
        var askedAt = Stopwatch.GetTimestamp();
        var (member, position) = await source.ProbeAsync().WaitAsync(stop);
        var state = StateOf(context.Node);
        var isCopy = state is { IsStreaming: true } && state.SourceCluster == position.Cluster;
        status.Probed(askedAt, position.Revision, isCopy ? context.Node.Revision.Value : null);
        status.ShowReplaced(state is { HasCopy: true } && state.SourceCluster != position.Cluster);
        if (state is { IsReadOnly: true })
            await SourceSteps.PerformAsync(context, member, SourceGuard.ClearAbandoned(state, position.Alarms), stop);
    }

    private async Task LeadAsync(FollowContext context, CancellationToken stop)
    {
        for (var retry = RetryMin; ; await Task.Delay(RetryMin, stop))
        {
            if (TenureOf(context.Node) is not { } tenure)
            {
                status.ClearSessionFailure();
                continue;
            }

            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var watching = CancelWhenAsync(() => TenureOf(context.Node) != tenure, ended);
            var session = new FollowSession(context, source);
            try
            {
                await session.RunAsync(ended.Token);
            }
            catch (Exception failure) when (!ended.IsCancellationRequested)
            {
                if (status.SessionFailed(MessageOf(failure)))
                    context.Warn($"Following the source failed, and will be retried: {MessageOf(failure)}");
                source.Rotate();

                // Only a session that has downloaded a snapshot is expensive to repeat.
                retry = session.HasWorked ? RetryMin : TimeSpan.FromTicks(Math.Min(2 * retry.Ticks, RetryMax.Ticks));
                var wait = session.HasCopied || retry < SlowInterval ? retry : SlowInterval;
                await Task.Delay(wait, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
