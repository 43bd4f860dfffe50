using System.Collections.Concurrent;
using System.Diagnostics;
using Lutra.Settings.Rollouts;

namespace Lutra.Cli.Tests.Rollouts;

/// <summary>Checks the rule of rollouts from what the programs see. It has only lower bounds for times, so delays do no harm.</summary>
internal sealed class RuleChecker
{
    // Timers are coarser than the stopwatch.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<string> lines = [];
    private readonly Dictionary<string, int> harmful = [];
    private readonly HashSet<int> inTurn = [];
    private readonly Lock gate = new();
    private int? lastStopped;

    // Replicas have no identity across restarts, so the first to serve again counts as the one that stopped.
    private int? replacement;
    private TimeSpan stoppedAt;
    private TimeSpan? servesSince;

    public bool IsBroken { get; private set; }

    public int Turns { get; private set; }

    public void Log(string line) => lines.Enqueue($"{clock.Elapsed.TotalSeconds:F2} {line}");

    public void Started(int host, FakeJob job)
    {
        lock (gate)
        {
            Log($"{host} {(job.Serves ? "serves" : "fails")} with {job.Value}");
            if (job.Serves && replacement is null)
                (replacement, servesSince) = (host, clock.Elapsed);
            if (inTurn.Remove(host) && !job.Serves)
                Require(harmful.TryAdd(job.Value, host), "these settings have already stopped a replica");
        }
    }

    public void StoppedByRollout(int host)
    {
        lock (gate)
        {
            Log($"{host} stops for its turn");
            var hasServed = clock.Elapsed - servesSince >= FakeService.Options.MinServing - Tolerance;
            var mayHaveExpired = clock.Elapsed - stoppedAt >= RolloutStore.Hold.TimeToLive / 2;
            var isSame = host == lastStopped || host == replacement;
            Require(lastStopped is null || isSame || hasServed || mayHaveExpired, "the one before it has not served");
            (lastStopped, stoppedAt, replacement, servesSince) = (host, clock.Elapsed, null, null);
            inTurn.Add(host);
            Turns++;
        }
    }

    /// <summary>A replica that is stopped from outside may leave no verdict and no hold.</summary>
    public void Forget(int host)
    {
        lock (gate)
        {
            lastStopped = null;
            inTurn.Remove(host);
            foreach (var (value, _) in harmful.Where(each => each.Value == host))
                harmful.Remove(value);
        }
    }

    /// <summary>A replica that exits during an outage leaves no verdict.</summary>
    public void ForgetVerdicts()
    {
        lock (gate)
            harmful.Clear();
    }

    public override string ToString() => string.Join('\n', lines);

    private void Require(bool holds, string fault)
    {
        IsBroken |= !holds;
        if (!holds)
            Log($"BROKEN: {fault}");
    }
}
