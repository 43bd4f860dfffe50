using Lutra.Abstractions.Threading;
using Lutra.Node.Admission;
using Lutra.Server.Text;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Logging;

/// <summary>A request that exceeds the threshold begins an interval of ten seconds, whose slowest request is logged. Thread-safe.</summary>
internal sealed class SlowRequestLog(ILogger logger, TimeProvider time, LutraNodeOptions options)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock gate = new();
    private readonly TimeSpan threshold = options.SlowRequestThreshold;
    private (TimeSpan Took, string Request, long RequestBytes, long ResponseBytes) slowest;
    private long count;
    private ITimer? timer;
    private bool isStopped;

    public long Begin() => time.GetTimestamp();

    /// <summary>Counts the duration and the response of a request for its client, and considers it for the log.</summary>
    public void End(long began, ClientAccount client, ClientLoad load, in RequestedKeys keys, long requestBytes, long responseBytes)
    {
        var took = time.GetElapsedTime(began);
        load.Add(LoadCount.Ticks, took.Ticks);
        load.Add(LoadCount.SentBytes, responseBytes);
        if (took < threshold)
            return;
        lock (gate)
        {
            if (took > slowest.Took)
            {
                var request = ClientText.DescribeKeys(client.Address, load.Kind.User, load.Kind.Request, keys.ToString());
                slowest = (took, request, requestBytes, responseBytes);
            }
            count++;
            if (!isStopped)
                timer ??= Boundary.Unowned.StartTimer(time, Flush, Interval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Ends the current interval and begins no other, because the logger is about to be closed.</summary>
    public void Stop()
    {
        lock (gate)
            isStopped = true;
        Flush();
    }

    private void Flush()
    {
        lock (gate)
        {
            timer?.Dispose();
            if (count > 0)
            {
                logger.SlowRequest(
                    slowest.Request, Figures.Millis(slowest.Took.TotalMilliseconds), count - 1, Figures.Millis(threshold.TotalMilliseconds),
                    Figures.Size(slowest.RequestBytes), Figures.Size(slowest.ResponseBytes));
            }
            (timer, slowest, count) = (null, default, 0);
        }
    }
}
