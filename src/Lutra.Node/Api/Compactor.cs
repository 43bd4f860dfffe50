using Lutra.Node.Maintenance;

namespace Lutra.Node.Api;

/// <summary>Compacts old revisions on the leader.</summary>
internal sealed class Compactor : IDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly CallerNode node;
    private readonly TimeProvider time;
    private readonly Action<NodeEvent>? log;

    private Compactor(
        CallerNode node, CompactionSchedule schedule, Func<TimeSpan, long> expiredRevisionAt, TimeProvider time, Action<NodeEvent>? log)
    {
        (this.node, this.time, this.log) = (node, time, log);
        Stopped = RunAsync(schedule, expiredRevisionAt);
    }

    public Task Stopped { get; }

    /// <summary>Null if the node's options keep all history.</summary>
    /// <param name="expiredRevision">The newest revision that is older than the retention.</param>
    public static Compactor? Start(CallerNode node, Func<long> expiredRevision, Action<NodeEvent>? log)
    {
        if (node.Options is not { HasRetention: true } options)
            return null;
        var schedule = new CompactionSchedule(options.HistoryRetention, options.HistoryRetentionRevisions);
        return new Compactor(node, schedule, _ => expiredRevision(), TimeProvider.System, log);
    }

    /// <summary>For a retention that is not in the node's options. Its first period begins now.</summary>
    /// <param name="retention">The period to keep; null: keep <paramref name="revisions"/>.</param>
    public static Compactor Start(CallerNode node, TimeSpan? retention, long revisions, TimeProvider time, Action<NodeEvent>? log)
    {
        var timeline = retention is { } period ? new RevisionTimeline(period) : null;
        timeline?.Advance(0, node.Revision.Value);
        return new Compactor(
            node, new(retention, revisions), now => timeline?.Advance((long)now.TotalMilliseconds, node.Revision.Value) ?? 0, time, log);
    }

    public void Dispose() => stop.Cancel();

    private async Task RunAsync(CompactionSchedule schedule, Func<TimeSpan, long> expiredRevisionAt)
    {
        var started = time.GetTimestamp();
        try
        {
            while (true)
            {
                await Task.Delay(schedule.CheckInterval, time, stop.Token).ConfigureAwait(false);
                var now = time.GetElapsedTime(started);
                var expired = expiredRevisionAt(now);
                var upTo = node.Standing is { Role: NodeRole.Leader } ? schedule.NextCompaction(now, node.Revision.Value, expired) : 0;
                if (upTo > node.CompactRevision.Value)
                    await CompactAsync(upTo).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    private async Task CompactAsync(long upTo)
    {
        try
        {
            await node.CompactAsync(new Revision(upTo), stop.Token).ConfigureAwait(false);
            log?.Invoke(new NodeEvent(NodeEventLevel.Information, $"Compacted up to revision {upTo}"));
        }
        catch (LutraException refused)
        {
            if (refused.Error is not (LutraError.Compacted or LutraError.Stopped or LutraError.ReadOnly))
                log?.Invoke(new NodeEvent(NodeEventLevel.Warning, $"Could not compact up to revision {upTo}: {refused.Message}"));
        }
    }
}
