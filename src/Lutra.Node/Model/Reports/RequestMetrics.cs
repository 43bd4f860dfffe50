using Lutra.Storage.Measures;

namespace Lutra.Node.Model.Reports;

/// <summary>Counts and times the client requests of one kind. Thread-safe.</summary>
internal sealed class RequestMetrics(TimeProvider time)
{
    private static readonly LutraError[] Errors = Enum.GetValues<LutraError>();

    private readonly Counter[] failed = [.. Errors.Select(_ => new Counter())];

    /// <summary>All requests, refused ones included.</summary>
    public Counter Made { get; } = new();

    /// <summary>The duration of successful requests.</summary>
    public DurationHistogram Took { get; } = new(time);

    public void Failed(LutraError error) => failed[Array.IndexOf(Errors, error)].Add();

    /// <param name="waiting">The number of requests in progress.</param>
    public RequestCounts Read(long waiting, long waitingBytes) => new(
        Made.Value, waiting, waitingBytes, Took.Read(), [.. Errors.Zip(failed, (error, counter) => new FailureCount(error, counter.Value))]);
}
