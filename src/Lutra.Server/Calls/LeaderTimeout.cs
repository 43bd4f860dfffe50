using Lutra.Abstractions.Threading;

namespace Lutra.Server.Calls;

/// <summary>Cancels a stream that requires a leader after three election timeouts without one, whatever it waits for.</summary>
internal sealed class LeaderTimeout : IDisposable
{
    private const int Elections = 3;

    private readonly Lock gate = new();
    private readonly CancellationTokenSource expired = new();
    private readonly Func<TimeSpan> without;
    private readonly TimeSpan timeout;
    private readonly ITimer timer;
    private bool isDisposed;

    /// <param name="without">How long there has been no leader; zero while there is one.</param>
    public LeaderTimeout(Func<TimeSpan> without, TimeSpan electionTimeout, TimeProvider time)
    {
        (this.without, timeout) = (without, Elections * electionTimeout);
        timer = Boundary.Unowned.StartTimer(time, Check, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Check();
    }

    public CancellationToken Token => expired.Token;

    public static LeaderTimeout Start(LutraNode node, TimeProvider time) =>
        new(() => node.TimeWithoutLeader, TimeSpan.FromMilliseconds(node.Options.ElectionTimeoutMillis), time);

    public void Dispose()
    {
        lock (gate)
            isDisposed = true;
        timer.Dispose();
        expired.Dispose();
    }

    private void Check()
    {
        lock (gate)
        {
            if (isDisposed)
                return;
            var left = timeout - without();
            if (left > TimeSpan.Zero)
                timer.Change(left, Timeout.InfiniteTimeSpan);
            else
                _ = expired.CancelAsync();
        }
    }
}
