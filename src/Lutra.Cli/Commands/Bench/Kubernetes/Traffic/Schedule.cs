using System.Diagnostics;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>Starts periodic work at fixed times, however long earlier work takes. Work that is overdue starts at once; none is skipped.</summary>
internal sealed class Schedule
{
    private readonly PriorityQueue<Series, double> due = new();

    /// <summary>How late the work was started.</summary>
    public LatencyHistogram Lag { get; } = new();

    /// <param name="start">Receives the number of the turn and the timestamp of its intended start. Must not block.</param>
    public void Add(TimeSpan first, double perSecond, Action<long, long> start) => due.Enqueue(new Series(first.TotalSeconds, perSecond, start), first.TotalSeconds);

    public void Add(TimeSpan first, TimeSpan period, Action<long, long> start) => Add(first, 1 / period.TotalSeconds, start);

    /// <summary>Runs on a thread of its own, because timers are too coarse. Ends early if it is cancelled.</summary>
    /// <param name="goesOn">Asked once the length has passed.</param>
    public Task RunAsync(TimeSpan length, Func<bool> goesOn, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Run(length.TotalSeconds, goesOn, cancellationToken), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run(double length, Func<bool> goesOn, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        while (!cancellationToken.IsCancellationRequested && due.TryPeek(out var series, out var seconds))
        {
            var isOver = seconds >= length && !goesOn();
            var intended = started + (long)((isOver ? length : seconds) * Stopwatch.Frequency);
            var late = Stopwatch.GetElapsedTime(intended);
            if (late < TimeSpan.Zero)
            {
                cancellationToken.WaitHandle.WaitOne((int)Math.Ceiling(-late.TotalMilliseconds));
                continue;
            }

            if (isOver)
                return;
            Lag.Add(late);
            series.Start(series.Turn++, intended);
            due.DequeueEnqueue(series, series.First + (series.Turn / series.PerSecond));
        }
    }

    private sealed record Series(double First, double PerSecond, Action<long, long> Start)
    {
        public long Turn { get; set; }
    }
}
