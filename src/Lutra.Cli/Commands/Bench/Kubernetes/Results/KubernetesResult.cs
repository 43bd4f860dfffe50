namespace Lutra.Cli.Commands.Bench.Kubernetes.Results;

/// <summary>The outcome of the traffic, and its comparison with Kubernetes' objectives.</summary>
/// <param name="Elapsed">From the first request to the last reply.</param>
/// <param name="Lag">How late the generator started requests.</param>
/// <param name="Cpu">The processor time of the generator.</param>
/// <param name="EndedBy">Why the run ended early, or null.</param>
internal sealed record KubernetesResult(
    Measurements Measured, StoreVersion Version, TimeSpan Elapsed, IReadOnlyList<Interval> Intervals, LatencyHistogram Lag, TimeSpan Cpu, string? EndedBy)
{
    /// <summary>How many events have expired during the run; null if it ended early.</summary>
    public long? EventsExpired { get; init; }

    /// <summary>The size that the store reports at the end; null if the run ended early.</summary>
    public long? StoreBytes { get; init; }

    public bool IsMet => EndedBy is null && Objectives.All(objective => objective.IsMet != false);

    /// <summary>Whether the generator's delay, which is part of every measured time, exceeds half of the strictest limit.</summary>
    public bool HasGeneratorLagged => Lag.Percentile(0.99) > 100_000;

    public IReadOnlyList<Objective> Objectives =>
    [
        new("single_object_p99", "p99 of single-object calls", SlowestP99(RequestKind.Heartbeat, RequestKind.NodeStatus, RequestKind.PodWrite, RequestKind.PodGet, RequestKind.Event), 1_000_000),
        new("list_p99", "p99 of list pages and counts", SlowestP99(RequestKind.ListPage, RequestKind.SmallList, RequestKind.Count), 30_000_000),
        new("fresh_cache_p99", "p99 of waits for a fresh cache", SlowestP99(RequestKind.FreshCache), 200_000),
        new("heartbeat_age", "age of the oldest heartbeat", (long)Measured.OldestHeartbeat.TotalMicroseconds, 40_000_000),
        new("skipped_writes", "skipped writes", Measured[Tally.Skipped], 0),
        new("skipped_cache_checks", "skipped cache checks", Measured[Tally.CacheChecksOmitted], 0),
        new("overtaken", "lists and watches lost to compaction", Measured[Tally.ListsCompacted] + Measured[Tally.WatchesCompacted], 0),
        new("faults", "wrong events and replies", Measured[Tally.Faults], 0),
    ];

    // Each kind of request must meet the objective, so that the many heartbeats hide nothing.
    private long? SlowestP99(params RequestKind[] kinds) => kinds.Where(kind => Measured[kind].Count > 0).Max(kind => (long?)Measured[kind].Percentile(0.99));
}

/// <param name="Value">Microseconds, or a count if the limit is 0. Null: not measured.</param>
internal sealed record Objective(string Id, string Name, long? Value, long Limit)
{
    public bool IsTime => Limit > 0;

    public bool? IsMet => Value is { } value ? value <= Limit : null;
}

/// <summary>The writes that were acknowledged in a part of the run.</summary>
internal sealed record Interval(TimeSpan End, long Writes, long P99Micros, long MaxMicros);

/// <summary>The version of etcd that the store reports.</summary>
internal sealed record StoreVersion(string Text)
{
    /// <summary>In earlier versions a progress notification can overtake events, so Kubernetes requests none.</summary>
    public bool HasProgress =>
        !Version.TryParse(Text.Split('-', '+')[0], out var version) || version >= new Version(3, 5, 13) || (version >= new Version(3, 4, 31) && version < new Version(3, 5));
}
