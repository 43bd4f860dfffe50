using System.Globalization;
using System.Text;
using System.Text.Json;
using Lutra.Storage.Measures;

namespace Lutra.Server.Metrics;

internal enum MetricKind
{
    Counter,
    Gauge,
    Histogram,
}

/// <summary>
/// Formats metrics for Prometheus: text format 0.0.4 or OpenMetrics 1.0, which differ in the names of counter families and the last line. A
/// family without a current sample is still declared, so that its name can be found.
/// </summary>
internal sealed class MetricsText(bool openMetrics)
{
    public const string PrometheusType = "text/plain; version=0.0.4; charset=utf-8";
    public const string OpenMetricsType = "application/openmetrics-text; version=1.0.0; charset=utf-8";

    private const string TotalSuffix = "_total";
    private readonly StringBuilder text = new(16 * 1024);
    private string family = "";

    public string ContentType => openMetrics ? OpenMetricsType : PrometheusType;

    public static double Bit(bool isSet) => isSet ? 1 : 0;

    /// <summary>The name of an enum's member in snake case, as labels have it.</summary>
    public static string NameOf(Enum value) => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    /// <summary>Writes a family with one value and no labels; without a sample if the value is null.</summary>
    public void One(string name, MetricKind kind, string help, double? value)
    {
        Family(name, kind, help);
        if (value is { } known)
            Sample(known);
    }

    /// <summary>Writes a gauge that is 1 or 0; without a sample if it is unknown.</summary>
    public void Flag(string name, string help, bool? isSet) => One(name, MetricKind.Gauge, help, isSet is null ? null : Bit(isSet.Value));

    /// <summary>Writes a family with one histogram and no labels.</summary>
    public void One(string name, string help, DurationCounts counts)
    {
        Family(name, MetricKind.Histogram, help);
        Sample(counts);
    }

    /// <summary>Starts a family; its samples follow. Names of counters end in <c>_total</c>.</summary>
    public void Family(string name, MetricKind kind, string help)
    {
        family = name;
        var announced = openMetrics && kind == MetricKind.Counter && name.EndsWith(TotalSuffix, StringComparison.Ordinal) ? name[..^TotalSuffix.Length] : name;
        text.Append("# HELP ").Append(announced).Append(' ').Append(Escape(help, withQuotes: openMetrics)).Append('\n');
        text.Append("# TYPE ").Append(announced).Append(' ').Append(NameOf(kind)).Append('\n');
    }

    /// <param name="labels">Alternating names and values.</param>
    public void Sample(double value, params ReadOnlySpan<string> labels) => Line(family, "", labels, Number(value));

    /// <summary>Writes a histogram. Buckets are cumulative.</summary>
    public void Sample(DurationCounts counts, params ReadOnlySpan<string> labels)
    {
        var soFar = 0L;
        for (var at = 0; at < counts.Counts.Length; at++)
        {
            soFar += counts.Counts[at];
            var bound = at < DurationHistogram.BoundsSeconds.Length ? Bound(DurationHistogram.BoundsSeconds[at]) : "+Inf";
            Line(family, "_bucket", [.. labels, "le", bound], Number(soFar));
        }

        Line(family, "_sum", labels, Number(counts.SumSeconds));
        Line(family, "_count", labels, Number(soFar));
    }

    /// <summary>Must be called last.</summary>
    public byte[] ToBytes()
    {
        if (openMetrics)
            text.Append("# EOF\n");
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private void Line(string name, string suffix, ReadOnlySpan<string> labels, string value)
    {
        text.Append(name).Append(suffix);
        for (var at = 0; at + 1 < labels.Length; at += 2)
            text.Append(at == 0 ? '{' : ',').Append(labels[at]).Append("=\"").Append(Escape(labels[at + 1], withQuotes: true)).Append('"');
        if (labels.Length > 0)
            text.Append('}');
        text.Append(' ').Append(value).Append('\n');
    }

    private static string Escape(string value, bool withQuotes)
    {
        var escaped = value.Replace("\\", @"\\", StringComparison.Ordinal).Replace("\n", @"\n", StringComparison.Ordinal);
        return withQuotes ? escaped.Replace("\"", "\\\"", StringComparison.Ordinal) : escaped;
    }

    private static string Number(double value) => value.ToString("R", CultureInfo.InvariantCulture);

    // OpenMetrics requires a decimal point in bounds.
    private static string Bound(double seconds) => seconds.ToString("0.0####", CultureInfo.InvariantCulture);
}
