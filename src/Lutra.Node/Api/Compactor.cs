using Lutra.Node.Model.Options;
using Lutra.Node.Replica.Maintenance;

namespace Lutra.Node.Api;

/// <summary>Compacts by age or by the number of revisions, on the leader.</summary>
internal sealed class Compactor : IDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly CallerNode node;
    private readonly TimeProvider time = TimeProvider.System;
    private readonly Action<NodeEvent>? log;

    /// <param name="revisionAt">Given the time since the start, returns the revision to compact up to, or 0.</param>
    private Compactor(CallerNode node, TimeSpan interval, Func<TimeSpan, long> revisionAt, Action<NodeEvent>? log)
    {
        (this.node, this.log) = (node, log);
        _ = RunAsync(interval, revisionAt);
    }

    /// <summary>Null if neither the age nor the number of revisions can have a limit.</summary>
    /// <param name="expiredRevision">The newest revision that is older than the retention.</param>
    public static Compactor? Start(CallerNode node, Func<long> expiredRevision, Action<NodeEvent>? log)
    {
        var options = node.Options;
        var (age, revisions, _) = HistoryLimits.Of(options);
        if (age is null && revisions == 0 && !HistoryLimits.MayHaveDefaults(options))
            return null;

        // No revision expires in a cluster that has no default.
        var schedule = new CompactionSchedule(revisions > 0 ? null : age ?? HistoryLimits.AgeDefault, revisions);
        return new Compactor(node, schedule.CheckInterval, RevisionAt, log);

        long RevisionAt(TimeSpan now) => IsLeader(node) ? schedule.NextCompaction(now, node.Revision.Value, expiredRevision()) : 0;
    }

    public void Dispose() => stop.Cancel();

    private static bool IsLeader(CallerNode node) => node.Standing is { Role: NodeRole.Leader };

    private async Task RunAsync(TimeSpan interval, Func<TimeSpan, long> revisionAt)
    {
        var started = time.GetTimestamp();
        try
        {
            while (true)
            {
                await Task.Delay(interval, time, stop.Token).ConfigureAwait(false);
                var upTo = revisionAt(time.GetElapsedTime(started));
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
