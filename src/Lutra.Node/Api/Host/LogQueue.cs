using Lutra.Abstractions.Text;
using Lutra.Abstractions.Threading;

namespace Lutra.Node.Api.Host;

/// <summary>
/// Passes log lines to the application in order, on a thread of its own, so that a sink that blocks or throws harms only the log.
/// The thread runs only while there are lines. If it cannot be started, they wait for the next line or flush. Thread-safe.
/// </summary>
internal sealed class LogQueue
{
    /// <summary>Lines are dropped while this much is waiting. The room between the two limits is reserved for audit lines.</summary>
    public const int BytesMax = 2 << 20, BytesMaxForAudit = 16 << 20;

    private const int OverheadBytes = 128;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LastResortTimeout = TimeSpan.FromMilliseconds(100);

    private readonly object gate = new();

    // A line stays at the head until the sink has returned.
    private readonly Queue<Line> lines = new();
    private long waitingBytes;
    private bool hasThread;

    // Null unless a flush has begun since the queue was last empty. Later flushes share it, so that their timeouts do not add up.
    private (TaskCompletionSource Emptied, Task Ended)? flush;

    // Both only grow. The difference is what the log does not mention yet.
    private Loss dropped;
    private Loss reported;
    private string dropReason = "";
    private long nextReportMillis;

    /// <summary>Writes a warning about dropped lines directly to the sink.</summary>
    public Action<string>? Warn { get; set; }

    /// <summary>Gets the warning that the sink has not taken by the end of a flush.</summary>
    public Action<string> LastResort { get; init; } = static text => Console.Error.WriteLine(text);

    public Loss Dropped
    {
        get
        {
            lock (gate)
                return dropped;
        }
    }

    /// <param name="write">Calls the sink. It runs in the caller's execution context, which has the logging scopes and the trace.</param>
    /// <param name="length">The number of characters in the line.</param>
    public void Add(Action write, int length = 0, bool isAudit = false)
    {
        var line = new Line(write, ExecutionContext.Capture(), OverheadBytes + (2L * length), isAudit);
        lock (gate)
        {
            if (waitingBytes >= (isAudit ? BytesMaxForAudit : BytesMax))
            {
                Drop(line, "it is too slow");
                return;
            }

            lines.Enqueue(line);
            waitingBytes += line.Bytes;
            if (!hasThread)
                hasThread = Boundary.Unowned.TryStartThread("lutra log sink", () => Run(IdleTimeout)) is not null;
            Monitor.Pulse(gate);
        }
    }

    /// <summary>Waits for the sink for about a second, because the process may end. Lines that remain are still passed on.</summary>
    public Task FlushAsync()
    {
        lock (gate)
        {
            if (lines.Count == 0)
                return AwaitSinkAsync(Task.CompletedTask);

            // The lines may say why the node stops, so they are worth a thread of the pool.
            if (!hasThread)
                Boundary.Unowned.Queue(() => Run(idleTimeout: TimeSpan.Zero));
            hasThread = true;
            if (flush is null)
            {
                var emptied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                flush = (emptied, AwaitSinkAsync(emptied.Task));
            }

            return flush.Value.Ended;
        }
    }

    private async Task AwaitSinkAsync(Task emptied)
    {
        await emptied.WaitAsync(FlushTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Loss missing;
        lock (gate)
        {
            missing = lines.Aggregate(dropped.Since(reported), static (loss, line) => loss.Plus(line.IsAudit));
            reported = dropped;
        }

        if (missing.Lines == 0)
            return;

        // Standard error may be what the sink is waiting for.
        var writing = Task.Run(() => LastResort($"Lutra is stopping, and its log sink has not taken all lines. Missing: {missing}."));
        await writing.WaitAsync(LastResortTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Run(TimeSpan idleTimeout)
    {
        while (WaitForLine(idleTimeout) is { } line)
        {
            var failure = Call(line.Write, line.Context);
            if (failure is not null)
                Drop(line, $"it threw {failure.GetType().Name}: {PrintableText.Of(failure.Message)}");
            ReportDropped(sinkWorks: failure is null);
            RemoveHead();
        }
    }

    // Returns null if the thread is to end.
    private Line? WaitForLine(TimeSpan timeout)
    {
        lock (gate)
        {
            if (lines.Count == 0)
                Monitor.Wait(gate, timeout);
            hasThread = lines.TryPeek(out var line);
            return line;
        }
    }

    private void RemoveHead()
    {
        lock (gate)
        {
            waitingBytes -= lines.Dequeue().Bytes;
            if (lines.Count > 0)
                return;
            flush?.Emptied.SetResult();
            flush = null;
        }
    }

    private void Drop(Line line, string reason)
    {
        lock (gate)
        {
            dropped = dropped.Plus(line.IsAudit);
            dropReason = reason;
        }
    }

    // The warning overtakes the waiting lines, but at intervals, so that it does not take up a slow sink.
    private void ReportDropped(bool sinkWorks)
    {
        Loss total;
        string text;
        lock (gate)
        {
            var hasRecovered = sinkWorks && lines.Count == 1;
            if (dropped == reported || (!hasRecovered && Environment.TickCount64 < nextReportMillis))
                return;
            total = dropped;
            text = $"The log sink has missed {total.Since(reported)}, because {dropReason}";
        }

        var failure = Call(() => Warn?.Invoke(text), context: null);
        lock (gate)
        {
            nextReportMillis = Environment.TickCount64 + (long)ReportInterval.TotalMilliseconds;
            if (failure is null && total.Lines > reported.Lines)
                reported = total;
        }
    }

    private static Exception? Call(Action sink, ExecutionContext? context)
    {
        try
        {
            if (context is null)
                sink();
            else
                ExecutionContext.Run(context, static sink => ((Action)sink!)(), sink);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    /// <param name="AuditLines">How many of <paramref name="Lines"/> were audit lines.</param>
    public readonly record struct Loss(long Lines, long AuditLines)
    {
        public Loss Plus(bool isAudit) => new(Lines + 1, AuditLines + (isAudit ? 1 : 0));

        public Loss Since(Loss earlier) => new(Lines - earlier.Lines, AuditLines - earlier.AuditLines);

        public override string ToString() => $"{Lines} {(Lines == 1 ? "line" : "lines")} ({AuditLines} of the audit log)";
    }

    private sealed record Line(Action Write, ExecutionContext? Context, long Bytes, bool IsAudit);
}
