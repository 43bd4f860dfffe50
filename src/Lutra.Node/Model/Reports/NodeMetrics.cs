using Lutra.Storage.Measures;

namespace Lutra.Node.Model.Reports;

/// <summary>Counters and timers of a node since its start. Thread-safe. Nothing in the node depends on them.</summary>
internal sealed class NodeMetrics(TimeProvider time)
{
    public LogMeasures Log { get; } = new(time);

    /// <summary>Leader only: from writing a batch of entries to the log until it is committed.</summary>
    public DurationHistogram Commit { get; } = new(time);

    /// <summary>Applying one batch of committed entries until readers see it.</summary>
    public DurationHistogram Apply { get; } = new(time);

    public Counter AppliedEntries { get; } = new();

    public RequestMetrics Writes { get; } = new(time);

    /// <summary>Linearizable reads: from the request for a read index until this node has applied it.</summary>
    public RequestMetrics Reads { get; } = new(time);

    /// <summary>Leader only: leases renewed by their holders.</summary>
    public Counter LeasesRenewed { get; } = new();

    /// <summary>Leader only: leases that expired.</summary>
    public Counter LeasesExpired { get; } = new();

    /// <summary>Counts each new leader or term with a leader.</summary>
    public Counter LeaderChanges { get; } = new();
}
