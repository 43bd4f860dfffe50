using Microsoft.Extensions.Time.Testing;

namespace Lutra.Extensions.Tests.Failures;

/// <summary>The clock by which failures last. Each loop that is failing has one timer, so a test can wait for that state.</summary>
internal sealed class ReportClock : FakeTimeProvider
{
    private int failingLoops;

    public int FailingLoops => Volatile.Read(ref failingLoops);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new CountedTimer(this, base.CreateTimer(callback, state, dueTime, period));
        Interlocked.Increment(ref failingLoops);
        return timer;
    }

    private sealed class CountedTimer(ReportClock clock, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            timer.Dispose();
            Interlocked.Decrement(ref clock.failingLoops);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
