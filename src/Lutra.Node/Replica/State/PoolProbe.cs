using Lutra.Storage.Scheduling;

namespace Lutra.Node.Replica.State;

/// <summary>
/// Measures how long client requests wait for the thread pool before the loop sees them, by passing through the pool's queue as often as a
/// request does. Loop only, except <see cref="Step"/>.
/// </summary>
internal sealed class PoolProbe(IScheduler scheduler, LutraNodeOptions options) : IStage
{
    // The socket's event, the transport, the protocol and the call.
    private const int Hops = 4;
    private const int TimelyTicks = 3;

    private int hopsLeft;
    private long startedMillis;
    private long recoversUntilMillis;

    public string Name => "pool probe";

    public StageKind Kind => StageKind.Prompt;

    /// <summary>Requests that arrived before this time have reached the loop.</summary>
    public long DrainedUntilMillis { get; private set; }

    /// <summary>The time since <see cref="DrainedUntilMillis"/>; 0 while the pool keeps up.</summary>
    public long DelayMillis { get; private set; }

    private long TimelyMillis => (long)TimelyTicks * options.HeartbeatIntervalMillis;

    /// <param name="isNeeded">False saves an idle node the wake-ups.</param>
    public void Tick(long nowMillis, bool isNeeded)
    {
        if (Volatile.Read(ref hopsLeft) == 0)
        {
            // After a stall, clients that were waiting for a response need time to send their next request.
            var wasSlow = nowMillis - startedMillis >= TimelyMillis;
            if (nowMillis >= recoversUntilMillis || wasSlow)
                DrainedUntilMillis = startedMillis;
            if (wasSlow)
                recoversUntilMillis = nowMillis + Math.Min(nowMillis - startedMillis, options.ElectionTimeoutMillis);
            startedMillis = nowMillis;
            if (isNeeded)
            {
                Volatile.Write(ref hopsLeft, Hops);
                scheduler.Ready(this);
            }
        }

        DelayMillis = nowMillis - DrainedUntilMillis is var delay && delay >= TimelyMillis ? delay : 0;
    }

    public bool Step()
    {
        // Returning true would step again without queueing.
        if (Interlocked.Decrement(ref hopsLeft) > 0)
            scheduler.Ready(this);
        return false;
    }
}
