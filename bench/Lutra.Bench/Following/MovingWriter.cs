using System.Diagnostics;
using Lutra.Client;

namespace Lutra.Bench.Following;

/// <summary>A client that writes to the source until that is frozen, and then to the follower until it accepts a write.</summary>
internal static class MovingWriter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <returns>The longest time between two writes to the source, and the time from the last to the follower's first.</returns>
    public static async Task<(TimeSpan Stall, TimeSpan Pause)> RunAsync(
        RealCluster source, RealCluster follower, CancellationToken stop)
    {
        await using LutraClient before = FollowSteps.ClientOf(source), after = FollowSteps.ClientOf(follower);
        var (stall, last) = (TimeSpan.Zero, Stopwatch.GetTimestamp());
        for (LutraError? error; (error = await PutAsync(before, stop)) != LutraError.Corrupt; await Task.Delay(Interval, stop))
        {
            if (error is not null)
                continue;
            var waited = Stopwatch.GetElapsedTime(last);
            (stall, last) = (waited > stall ? waited : stall, Stopwatch.GetTimestamp());
        }

        while (await PutAsync(after, stop) is not null)
            await Task.Delay(Interval, stop);
        return (stall, Stopwatch.GetElapsedTime(last));
    }

    private static async Task<LutraError?> PutAsync(LutraClient client, CancellationToken stop)
    {
        try
        {
            await client.PutAsync(new PutOperation("moving"u8.ToArray(), new byte[256]), default, stop);
            return null;
        }
        catch (LutraException refused)
        {
            return refused.Error;
        }
    }
}
