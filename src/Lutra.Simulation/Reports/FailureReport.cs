using System.Text;
using Lutra.Simulation.Recording;
using Lutra.Simulation.Runs;

namespace Lutra.Simulation.Reports;

/// <summary>The report of a failing run. It repeats the run and records it.</summary>
internal sealed class FailureReport
{
    private const int EventsMax = 200;

    private FailureReport(string text, string page) => (Text, Page) = (text, page);

    /// <summary>A text with the scenario, the nodes, and the last events and messages.</summary>
    public string Text { get; }

    /// <summary>The whole run as an HTML page.</summary>
    public string Page { get; }

    /// <summary>Runs <paramref name="scenario"/> again.</summary>
    /// <param name="found">The scenario that failed first; <paramref name="scenario"/> may be a smaller one with the same failure.</param>
    public static FailureReport Of(Scenario found, Scenario scenario)
    {
        ArgumentNullException.ThrowIfNull(found);
        ArgumentNullException.ThrowIfNull(scenario);
        var recording = new RunRecording();
        var report = SimulationRun.Run(scenario, recording);
        return new FailureReport(TextOf(found, report, recording), HistoryPage.Of(report, recording));
    }

    private static string TextOf(Scenario found, RunReport report, RunRecording recording)
    {
        var text = new StringBuilder();
        text.AppendLine($"Seed {report.Scenario.Seed}: {report.Violation ?? "the failure did not reproduce with this build"}").AppendLine();
        text.AppendLine("Repeat it:").AppendLine($"  {found.ReproLine}");
        if (found != report.Scenario)
            text.AppendLine("A smaller scenario that also fails. The rest of this report is about it:").AppendLine($"  {report.Scenario.ReproLine}");
        text.AppendLine().AppendLine($"Scenario: {report.Scenario.Voters} voters, {report.Scenario.Clients} clients per workload, {report.Scenario.FaultsFor.TotalSeconds} s of faults, damage {(report.Scenario.BeyondBudget ? "beyond" : "within")} the fault tolerance");
        text.AppendLine($"  faults: {string.Join(", ", report.Scenario.Faults)}").AppendLine($"  workloads: {string.Join(", ", report.Scenario.Workloads)}");
        if (recording.Unexplained is { } unexplained)
            text.AppendLine().AppendLine($"The first operation that cannot be linearized: {Describe(recording, unexplained)}");
        text.AppendLine().AppendLine($"Nodes at the end ({recording.End}):");
        foreach (var state in recording.States)
            text.AppendLine($"  {state}");
        text.AppendLine().AppendLine($"The last {EventsMax} events:");
        // Both are sorted by time. Actions come before the log lines that they cause.
        foreach (var entry in report.Timeline.Concat(report.LogLines).OrderBy(entry => entry.At).TakeLast(EventsMax))
            text.AppendLine($"  {entry}");
        text.AppendLine().AppendLine(recording.Unexplained is null ? "The last messages:" : "The last messages before it was answered:");
        MessageDiagram.Draw(text, report, recording);
        return text.ToString();
    }

    private static string Describe(RunRecording recording, OperationId place) =>
        recording.Find(place) is { } request
            ? $"{request.Client} asked node {request.Node} at {request.Invoked}: {request.Text}; answered at {request.Ended}: {request.Answer}"
            : $"{place.Client} at {place.Invoked}";
}
