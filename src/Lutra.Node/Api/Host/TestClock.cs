using Lutra.Abstractions.Threading;

namespace Lutra.Node.Api.Host;

/// <summary>
/// The clock of an in-memory node's leases, which follows a test's <see cref="TimeProvider"/>. A fake clock runs its timers while it is
/// advanced, so the call that advances it returns only once the overdue leases have expired. Consensus keeps the real clock.
/// </summary>
internal sealed class TestClock : TimeProvider, IDisposable
{
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider source;
    private readonly Func<Task> settleAsync;
    private readonly ITimer timer;
    private long ticks;

    /// <param name="settleAsync">Completes when every granted lease is counted down, and none is overdue.</param>
    public TestClock(TimeProvider source, Func<Task> settleAsync)
    {
        (this.source, this.settleAsync, ticks) = (source, settleAsync, source.GetUtcNow().UtcTicks);
        timer = Boundary.Unowned.StartTimer(source, Advanced, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        timer.Change(Resolution, Timeout.InfiniteTimeSpan);
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    // The node never reads the source itself, because that may advance it.
    public override long GetTimestamp() => Volatile.Read(ref ticks);

    public void Dispose() => timer.Dispose();

    private void Advanced()
    {
        if (source.GetUtcNow().UtcTicks is var now && now > ticks)
        {
            settleAsync().GetAwaiter().GetResult();
            Volatile.Write(ref ticks, now);
            settleAsync().GetAwaiter().GetResult();
        }

        timer.Change(Resolution, Timeout.InfiniteTimeSpan);
    }
}
