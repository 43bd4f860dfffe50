using System.Diagnostics;

namespace Lutra.Bench.Following;

/// <summary>
/// Measures the lag as clients see it: from the source's acknowledgement of a put until a watch on each node of the follower has it.
/// </summary>
internal static class LagProbe
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(5);
    private static readonly byte[] Key = "probe"u8.ToArray();

    /// <summary>Writes until a task has ended, and returns the greatest lag.</summary>
    /// <param name="follower">Null gives the source the same writes, and returns zero.</param>
    public static async Task<TimeSpan> MeasureAsync(RealCluster source, RealCluster? follower, Task load)
    {
        var client = FollowSteps.ClientOf(source);
        using var timeout = new CancellationTokenSource();
        var first = (await client.PutAsync(new PutOperation(Key, "first"u8.ToArray()))).Revision;
        var watches = (follower?.Processes ?? []).Select((_, node) => ArrivalsAsync(follower!, node, first, timeout.Token)).ToArray();
        List<(Revision Revision, long At)> acknowledged = [];
        for (; !load.IsCompleted; await Task.Delay(Interval))
            acknowledged.Add(((await client.PutAsync(new PutOperation(Key, "next"u8.ToArray()))).Revision, Stopwatch.GetTimestamp()));
        await client.DeleteAsync(new DeleteOperation(KeyRange.Single(Key)));
        timeout.CancelAfter(CatchUpTimeout);
        return (await Task.WhenAll(watches))
            .SelectMany(arrivals => acknowledged.Select(put => Stopwatch.GetElapsedTime(put.At, arrivals[put.Revision])))
            .Append(TimeSpan.Zero).Max();
    }

    /// <summary>When each revision of the key arrived, until its deletion.</summary>
    private static async Task<Dictionary<Revision, long>> ArrivalsAsync(
        RealCluster follower, int node, Revision first, CancellationToken stop)
    {
        var client = FollowSteps.ClientOf(follower, node);
        var arrivals = new Dictionary<Revision, long>();
        await foreach (var batch in client.WatchAsync(new WatchOperation(KeyRange.Single(Key), first), cancellationToken: stop))
        {
            foreach (var change in batch.Events)
                arrivals[change.Current.ModRevision] = Stopwatch.GetTimestamp();
            if (batch.Events is [.., { IsDelete: true }])
                break;
        }

        return arrivals;
    }
}
