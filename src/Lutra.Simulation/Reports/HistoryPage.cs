using System.Text;
using System.Text.Json.Nodes;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Recording;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Reports;

/// <summary>
/// A run as a self-contained page: the nodes with their roles, terms and messages, the faults, and the clients' requests on one time axis.
/// The template is history.html with history.css; this class inserts the data.
/// </summary>
internal static class HistoryPage
{
    private const string Place = "/*DATA*/null";
    private const string StylePlace = "/*STYLE*/";

    // Times on the page are milliseconds.
    private const int Decimals = 4;

    public static string Of(RunReport report, RunRecording recording)
    {
        // The writer escapes everything that could end the script element.
        return Part("html").Replace(StylePlace, Part("css"), StringComparison.Ordinal)
            .Replace(Place, DataOf(report, recording).ToJsonString(), StringComparison.Ordinal);
    }

    private static string Part(string kind)
    {
        using var part = typeof(HistoryPage).Assembly.GetManifestResourceStream($"Lutra.Simulation.Reports.history.{kind}")
            ?? throw new InvalidOperationException("The page is not in the assembly.");
        using var reader = new StreamReader(part, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    private static JsonObject DataOf(RunReport report, RunRecording recording) => new()
    {
        ["seed"] = $"{report.Scenario.Seed}",
        ["violation"] = report.Violation ?? "no violation",
        ["repro"] = report.Scenario.ReproLine,
        ["end"] = Millis(recording.End),
        ["facts"] = ListOf(FactsOf(report), fact => new JsonArray(fact.Name, fact.Value)),
        ["nodes"] = ListOf(recording.Nodes, node => node),
        ["hosts"] = ListOf(recording.LabelOfHost, host => new JsonArray(host.Key, host.Value)),
        ["spells"] = ListOf(recording.Periods, period => new JsonArray(Millis(period.From), period.Node, period.Text, period.Term)),
        ["events"] = ListOf(report.Timeline, EventRow),
        ["told"] = ListOf(report.LogLines.OrderBy(entry => entry.At), EventRow),
        ["messages"] = ListOf(recording.Messages, MessageRow),
        ["requests"] = ListOf(recording.Requests, RequestRow),
        ["states"] = ListOf(recording.States, state => state),
        ["misfit"] = ListOf(recording.Unexplained is { } unexplained ? [unexplained] : Array.Empty<OperationId>(), PlaceRow),
        ["longest"] = ListOf(recording.LongestOrder, PlaceRow),
    };

    private static IEnumerable<(string Name, string Value)> FactsOf(RunReport report)
    {
        var scenario = report.Scenario;
        yield return ("voters", $"{scenario.Voters}");
        yield return ("standby machines", $"{scenario.Standby}");
        yield return ("clients per workload", $"{scenario.Clients}");
        yield return ("fault duration", $"{scenario.FaultsFor.TotalSeconds:0.###} s");
        yield return ("faults", scenario.Faults.IsEmpty ? "none" : string.Join(", ", scenario.Faults));
        yield return ("workloads", string.Join(", ", scenario.Workloads));
        yield return ("requests", $"{report.RequestsDone} done, {report.RequestsUnknown} unknown");
    }

    private static JsonArray ListOf<T>(IEnumerable<T> items, Func<T, JsonNode?> json) => new([.. items.Select(json)]);

    private static JsonArray EventRow(TimelineEntry entry) => new(Millis(entry.At), entry.Node, entry.Text);

    private static JsonArray MessageRow(RecordedMessage message) =>
        new(Millis(message.Sent), Millis(message.Arrived), message.From, message.To, message.Text, message.IsOfConsensus);

    private static JsonArray RequestRow(RecordedRequest request) => new(
        request.Client, request.Node, Millis(request.Invoked), Millis(request.Ended), (int)request.Outcome, request.Text, request.Answer);

    private static JsonArray PlaceRow(OperationId place) => new(place.Client, Millis(place.Invoked));

    private static double? Millis(TimeSpan? time) => time is { } known ? Math.Round(known.TotalMilliseconds, Decimals) : null;
}
