using Lutra.Abstractions.Threading;
using Lutra.Abstractions.Watches;

namespace Lutra.Recipes.Failures;

/// <summary>
/// The outcomes of one retry loop, and the rule for reporting them: a refusal is reported at once, and any other failure when no attempt
/// has succeeded for 30 seconds since. An expired certificate looks like an election at first, so only the duration tells them apart.
/// A timer measures it, because the next attempt may hang. A loop that waits without failing, like an idle watch, is never reported, but
/// it must therefore call <see cref="Succeeded"/> before it waits. Thread-safe.
/// </summary>
internal sealed class Attempts(FailureReporter reporter, TimeProvider time) : IAttempts, IDisposable
{
    public static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private volatile Phase phase;
    private Series? series;

    private enum Phase
    {
        /// <summary>No attempt has failed since the last success. There is no series.</summary>
        Working,

        /// <summary>The timer of the series is running.</summary>
        Failing,

        /// <summary>The reporter has the cause of the series.</summary>
        Reported,

        /// <summary>The loop has ended, and late outcomes are ignored.</summary>
        Ended,
    }

    public void Failed(Exception cause)
    {
        lock (gate)
        {
            if (phase == Phase.Ended)
                return;
            if (phase == Phase.Working)
                Begin(new Series(cause));
            series!.Cause = cause;
            if (phase == Phase.Reported || IsRefusal(cause))
                Report();
        }
    }

    public void Succeeded()
    {
        // A watch calls this for every batch.
        if (phase != Phase.Working)
            EndSeries(Phase.Working);
    }

    public void Dispose() => EndSeries(Phase.Ended);

    // The errors that are listed here can pass without anybody's help; Corrupt does when a takeover moves the addresses to the successor.
    // An exception of another type is a bug, and will not pass.
    private static bool IsRefusal(Exception cause) => cause is not (LutraException { IsOutage: true } or LutraException
    {
        Error: LutraError.Compacted or LutraError.FutureRevision or LutraError.LeaseNotFound or LutraError.AuthRevisionOld
            or LutraError.Corrupt,
    });

    private void Begin(Series begun)
    {
        phase = Phase.Failing;
        series = begun;
        begun.Timer = Boundary.Unowned.StartTimer(time, () => OnDelayElapsed(begun), ReportDelay, Timeout.InfiniteTimeSpan);
    }

    private void OnDelayElapsed(Series elapsed)
    {
        lock (gate)
        {
            if (series == elapsed)
                Report();
        }
    }

    private void Report()
    {
        phase = Phase.Reported;
        reporter.Add(this, series!.Cause, IsRefusal(series.Cause));
    }

    private void EndSeries(Phase next)
    {
        lock (gate)
        {
            if (phase == Phase.Ended)
                return;
            if (phase == Phase.Reported)
                reporter.Remove(this, hasSucceeded: next == Phase.Working);
            series?.Timer?.Dispose();
            series = null;
            phase = next;
        }
    }

    /// <summary>Failures without a success between them.</summary>
    private sealed class Series(Exception first)
    {
        public Exception Cause { get; set; } = first;

        public ITimer? Timer { get; set; }
    }
}
