namespace Lutra.Storage.Measures;

/// <summary>Metrics of the replicated log since the node's start.</summary>
internal sealed class LogMeasures(TimeProvider time)
{
    /// <summary>The duration of writing and syncing one batch of entries.</summary>
    public DurationHistogram Sync { get; } = new(time);

    /// <summary>Durable entries.</summary>
    public Counter Entries { get; } = new();

    /// <summary>Durable bytes, including headers and padding.</summary>
    public Counter Bytes { get; } = new();
}
