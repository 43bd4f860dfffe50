using System.Threading.Tasks.Sources;
using Lutra.Abstractions.Threading;

namespace Lutra.Node.Platform;

/// <summary>
/// Lets the reader of a watch or of a stream of watches wait for changes or for the end of a quiet interval. Any thread may wake it. One
/// write may wake thousands of readers, so waking allocates nothing and sets no timer.
/// </summary>
internal sealed class WatchSignal : IValueTaskSource, IDisposable
{
    private const int Awake = 0;
    private const int Called = 1;
    private const int Waiting = 2;

    private readonly long quietMillis;
    private readonly ITimer? timer;
    private ManualResetValueTaskSourceCore<bool> source = new() { RunContinuationsAsynchronously = true };
    private int state;
    private bool isProgressRequested;
    private long sentMillis = Environment.TickCount64;

    /// <param name="quiet">Wakes the reader after this time without anything sent; null: never.</param>
    public WatchSignal(TimeSpan? quiet)
    {
        if (quiet is not { } some)
            return;
        quietMillis = Math.Clamp((long)some.TotalMilliseconds, 1, int.MaxValue);
        timer = Boundary.Unowned.StartTimer(TimeProvider.System, Elapsed, TimeSpan.FromMilliseconds(quietMillis), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Nothing was sent for the whole quiet interval.</summary>
    public bool IsQuiet => timer is not null && Environment.TickCount64 - Volatile.Read(ref sentMillis) >= quietMillis;

    public void RestartInterval() => Volatile.Write(ref sentMillis, Environment.TickCount64);

    public void RequestProgress()
    {
        Interlocked.Exchange(ref isProgressRequested, true);
        Call();
    }

    public bool TakeProgressRequest() => Volatile.Read(ref isProgressRequested) && Interlocked.Exchange(ref isProgressRequested, false);

    /// <summary>There may be new changes. Any thread may call it, even after the reader has left.</summary>
    public void Call()
    {
        while (true)
        {
            var seen = Volatile.Read(ref state);
            if (seen == Called)
                return;
            if (Interlocked.CompareExchange(ref state, seen == Awake ? Called : Awake, seen) != seen)
                continue;
            if (seen == Waiting)
                WatchWakeups.Shared.Add(this);
            return;
        }
    }

    /// <summary>Completes at the next wake-up, or at once if there was one since the last wait.</summary>
    public ValueTask Something()
    {
        source.Reset();
        if (Interlocked.CompareExchange(ref state, Waiting, Awake) == Awake)
            return new ValueTask(this, source.Version);

        // A fence, so that the reader looks for changes only after callers can see that it must be called again.
        Interlocked.Exchange(ref state, Awake);
        return default;
    }

    /// <summary>Called by <see cref="WatchWakeups"/> only.</summary>
    public void Wake() => source.SetResult(true);

    public void Dispose() => timer?.Dispose();

    void IValueTaskSource.GetResult(short token) => source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);

    // The timer is restarted only here. Restarting it for every batch would cost much more.
    private void Elapsed()
    {
        var quietSoFar = Environment.TickCount64 - Volatile.Read(ref sentMillis);
        if (quietSoFar >= quietMillis)
            Call();
        var leftMillis = quietSoFar >= quietMillis ? quietMillis : quietMillis - quietSoFar;
        timer?.Change(TimeSpan.FromMilliseconds(leftMillis), Timeout.InfiniteTimeSpan);
    }
}
