using Lutra.Storage.Measures;

namespace Lutra.Server.Metrics;

/// <summary>Writes families that have a sample for each of the same items, such as peers. An item whose value is null has none.</summary>
/// <param name="labels">Alternating names and values.</param>
internal sealed class MetricSeries<T>(MetricsText text, IEnumerable<T> items, Func<T, string[]> labels)
{
    public void Write(string name, MetricKind kind, string help, Func<T, double?> value)
    {
        text.Family(name, kind, help);
        foreach (var item in items)
        {
            if (value(item) is { } known)
                text.Sample(known, labels(item));
        }
    }

    public void WriteHistograms(string name, string help, Func<T, DurationCounts?> counts)
    {
        text.Family(name, MetricKind.Histogram, help);
        foreach (var item in items)
        {
            if (counts(item) is { } known)
                text.Sample(known, labels(item));
        }
    }
}
