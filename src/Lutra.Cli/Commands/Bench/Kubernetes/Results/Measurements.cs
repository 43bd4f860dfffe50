using System.Diagnostics;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Results;

internal enum RequestKind
{
    Heartbeat,
    NodeStatus,
    PodWrite,
    PodGet,
    Event,
    Health,
    FreshCache,
    ListPage,
    SmallList,
    Count,
    Compaction,

    /// <summary>The lists of all kinds by one API server, one after the other.</summary>
    CacheCheck,

    /// <summary>The lists of all kinds by one API server, at once.</summary>
    Relist,
}

internal enum Tally
{
    Writes,
    BytesWritten,
    BytesListed,
    WatchEvents,
    Conflicts,

    /// <summary>Writes that were not sent, because the previous one of their object had not ended.</summary>
    Skipped,
    Retries,
    LeaderChanges,
    WatchesResumed,
    WatchesCompacted,
    ListsCompacted,

    /// <summary>Cache checks that were not started, because the previous one of their API server had not ended.</summary>
    CacheChecksOmitted,
    Faults,
}

/// <summary>Everything that a run has seen. Thread-safe; the histograms and lists may be read once the run has ended.</summary>
internal sealed class Measurements
{
    private const int FaultsKept = 10;

    private readonly Lock gate = new();
    private readonly LatencyHistogram[] latencies = [.. Enum.GetValues<RequestKind>().Select(_ => new LatencyHistogram())];
    private readonly long[] tallies = new long[Enum.GetValues<Tally>().Length];
    private readonly List<string> faults = [];
    private LatencyHistogram recentWrites = new();
    private long lastWrite;
    private ulong term;

    /// <summary>The first wrong answers of the store.</summary>
    public IReadOnlyList<string> Faults => faults;

    public string? LastRetry { get; private set; }

    public TimeSpan OldestHeartbeat { get; private set; }

    /// <summary>The longest time in which a write was due and none was acknowledged.</summary>
    public TimeSpan LongestStall { get; private set; }

    public LatencyHistogram this[RequestKind kind] => latencies[(int)kind];

    public long this[Tally tally] => Interlocked.Read(ref tallies[(int)tally]);

    public void Count(Tally tally, long amount = 1) => Interlocked.Add(ref tallies[(int)tally], amount);

    /// <param name="intended">The timestamp at which the request should have started.</param>
    public void Time(RequestKind kind, long intended)
    {
        lock (gate)
            this[kind].Add(Stopwatch.GetElapsedTime(intended));
    }

    /// <inheritdoc cref="Time"/>
    public void Wrote(RequestKind kind, long intended, int bytes)
    {
        Count(Tally.Writes);
        Count(Tally.BytesWritten, bytes);
        lock (gate)
        {
            lastWrite = EndWrite(kind, intended);
            recentWrites.Add(Stopwatch.GetElapsedTime(intended, lastWrite));
        }
    }

    /// <summary>A write was not acknowledged before the run ended. It counts with the time that it has waited.</summary>
    public void Abandoned(RequestKind kind, long intended)
    {
        lock (gate)
            EndWrite(kind, intended);
    }

    /// <summary>The writes since the previous call.</summary>
    public LatencyHistogram TakeRecentWrites()
    {
        lock (gate)
            return Interlocked.Exchange(ref recentWrites, new LatencyHistogram());
    }

    public void HeartbeatAged(TimeSpan age)
    {
        lock (gate)
            OldestHeartbeat = age > OldestHeartbeat ? age : OldestHeartbeat;
    }

    public void SawTerm(ulong seen)
    {
        for (var known = Volatile.Read(ref term); seen > known; known = Volatile.Read(ref term))
        {
            if (Interlocked.CompareExchange(ref term, seen, known) == known && known != 0)
                Count(Tally.LeaderChanges);
        }
    }

    public void Retried(string reason)
    {
        Count(Tally.Retries);
        LastRetry = reason;
    }

    public void Fault(string what)
    {
        Count(Tally.Faults);
        lock (gate)
        {
            if (faults.Count < FaultsKept && !faults.Contains(what))
                faults.Add(what);
        }
    }

    /// <returns>The current timestamp.</returns>
    private long EndWrite(RequestKind kind, long intended)
    {
        var now = Stopwatch.GetTimestamp();
        this[kind].Add(Stopwatch.GetElapsedTime(intended, now));
        if (Stopwatch.GetElapsedTime(Math.Max(lastWrite, intended), now) is var stall && stall > LongestStall)
            LongestStall = stall;
        return now;
    }
}
