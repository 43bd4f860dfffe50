using System.Text;
using System.Text.Json;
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
        return Part("html").Replace(StylePlace, Part("css"), StringComparison.Ordinal).Replace(Place, Encoding.UTF8.GetString(DataOf(report, recording)), StringComparison.Ordinal);
    }

    private static string Part(string kind)
    {
        using var part = typeof(HistoryPage).Assembly.GetManifestResourceStream($"Lutra.Simulation.Reports.history.{kind}")
            ?? throw new InvalidOperationException("The page is not in the assembly.");
        using var reader = new StreamReader(part, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    private static byte[] DataOf(RunReport report, RunRecording recording)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("seed", $"{report.Scenario.Seed}");
            json.WriteString("violation", report.Violation ?? "no violation");
            json.WriteString("repro", report.Scenario.ReproLine);
            json.WriteNumber("end", Millis(recording.End));
            WriteList(json, "facts", FactsOf(report), (writer, fact) => WriteTexts(writer, fact.Name, fact.Value));
            WriteList(json, "nodes", recording.Nodes, (writer, node) => writer.WriteStringValue(node));
            WriteList(json, "hosts", recording.LabelOfHost, (writer, host) => WriteTexts(writer, host.Key, host.Value));
            WriteList(json, "spells", recording.Periods, WriteSpell);
            WriteList(json, "events", report.Timeline, (writer, entry) => WriteEvent(writer, entry.At, entry.Node, entry.Text));
            WriteList(json, "told", report.LogLines.OrderBy(entry => entry.At), (writer, entry) => WriteEvent(writer, entry.At, entry.Node, entry.Text));
            WriteList(json, "messages", recording.Messages, WriteMessage);
            WriteList(json, "requests", recording.Requests, WriteRequest);
            WriteList(json, "states", recording.States, (writer, state) => writer.WriteStringValue(state));
            WriteList(json, "misfit", recording.Unexplained is { } unexplained ? [unexplained] : Array.Empty<OperationId>(), WritePlace);
            WriteList(json, "longest", recording.LongestOrder, WritePlace);
            json.WriteEndObject();
        }

        return buffer.ToArray();
    }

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

    private static void WriteList<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
            write(json, item);
        json.WriteEndArray();
    }

    private static void WriteTexts(Utf8JsonWriter json, string one, string other)
    {
        json.WriteStartArray();
        json.WriteStringValue(one);
        json.WriteStringValue(other);
        json.WriteEndArray();
    }

    private static void WriteSpell(Utf8JsonWriter json, NodePeriod period)
    {
        json.WriteStartArray();
        json.WriteNumberValue(Millis(period.From));
        json.WriteStringValue(period.Node);
        json.WriteStringValue(period.Text);
        json.WriteNumberValue(period.Term);
        json.WriteEndArray();
    }

    private static void WriteEvent(Utf8JsonWriter json, TimeSpan at, string node, string what)
    {
        json.WriteStartArray();
        json.WriteNumberValue(Millis(at));
        json.WriteStringValue(node);
        json.WriteStringValue(what);
        json.WriteEndArray();
    }

    private static void WriteMessage(Utf8JsonWriter json, RecordedMessage message)
    {
        json.WriteStartArray();
        json.WriteNumberValue(Millis(message.Sent));
        WriteTime(json, message.Arrived);
        json.WriteStringValue(message.From);
        json.WriteStringValue(message.To);
        json.WriteStringValue(message.Text);
        json.WriteBooleanValue(message.IsOfConsensus);
        json.WriteEndArray();
    }

    private static void WriteRequest(Utf8JsonWriter json, RecordedRequest request)
    {
        json.WriteStartArray();
        json.WriteStringValue(request.Client);
        json.WriteStringValue(request.Node);
        json.WriteNumberValue(Millis(request.Invoked));
        WriteTime(json, request.Ended);
        json.WriteNumberValue((int)request.Outcome);
        json.WriteStringValue(request.Text);
        json.WriteStringValue(request.Answer);
        json.WriteEndArray();
    }

    private static void WritePlace(Utf8JsonWriter json, OperationId place)
    {
        json.WriteStartArray();
        json.WriteStringValue(place.Client);
        json.WriteNumberValue(Millis(place.Invoked));
        json.WriteEndArray();
    }

    private static void WriteTime(Utf8JsonWriter json, TimeSpan? time)
    {
        if (time is { } known)
            json.WriteNumberValue(Millis(known));
        else
            json.WriteNullValue();
    }

    private static double Millis(TimeSpan time) => Math.Round(time.TotalMilliseconds, Decimals);
}
