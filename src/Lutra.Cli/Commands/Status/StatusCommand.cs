using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Commands.Status;

internal sealed class StatusCommand() : ClientCommand("status", "Shows the members, problems, disks, quota, certificates and backups")
{
    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var endpoints = EndpointsOf(parsed);
        var reporting = writer.IsJson ? null : ReportAsync(reports, endpoints, cancellationToken);
        var survey = new StatusSurvey(
            endpoint => Connect([endpoint.ToString()], parsed, waitsForStart: false), HasTimeout(parsed) ? TimeoutOf(parsed) : null);
        var rows = await survey.RunAsync(endpoints, TlsOf(parsed) is null ? "http" : "https", cancellationToken);
        var fault = rows.Any(row => row.Status is not null) ? null : rows[0].Fault;
        if (fault is not null && rows.All(row => row.Fault!.Message == fault.Message))
            throw fault;
        if (rows.Any(row => row.Missing is not null)
            && await (reporting ?? ReportAsync(reports, endpoints, cancellationToken)) is { } known)
            rows = [.. rows.Select(row => row.CompletedBy(known))];

        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. rows.Select(row => row.Json())]));
        else
            writer.CompactRows(StatusRow.Headings, rows.Select(row => row.Cells()));
        foreach (var line in NotesOf(rows).SelectMany(text => TextLayout.Wrap(text, writer.Width)))
            ErrorOutput.Hint(line);
        var report = fault is null && reporting is not null ? await reporting : null;
        var answers = rows.Select(row => new EndpointIdentity(row.Address, row.Status?.Cluster, row.Status?.Node, row.Status?.Run));
        var findings = SeparateClusters.Among([.. answers]).Concat(report?.Findings ?? []);
        WriteReport([.. findings.SelectMany(finding => finding.Lines(writer.Width)), .. report?.Facts.Lines(writer.Width) ?? []], writer);
        return fault is null ? ExitCode.Ok : ErrorOutput.ExitCodeOf(fault);
    }

    private static IEnumerable<string> NotesOf(StatusRow[] rows)
    {
        var waiting = rows.SelectMany(row => row.Status?.Waiting ?? []).Distinct();
        return rows.Where(row => row.ReportedBy is not null).ToArray() is [var first, ..] reported
            ? waiting.Append($"Node {first.ReportedBy} reported the status of "
                + $"{ClusterView.Nodes(reported.Select(row => row.Status!.Label))}, "
                + "which this machine cannot reach at the advertised address.")
            : waiting;
    }

    /// <summary>What a node says of the whole cluster; null for etcd.</summary>
    private static async Task<ClusterReply?> ReportAsync(
        OperatorClient reports, IReadOnlyList<string> endpoints, CancellationToken cancellationToken)
    {
        try
        {
            return (await reports.ClusterAsync(endpoints, cancellationToken)).Reply;
        }
        catch (LutraException)
        {
            return null;
        }
    }

    // Scripts read the rows, so in a pipe nothing else goes to standard output.
    private static void WriteReport(string[] lines, ResultWriter writer)
    {
        if (writer.IsTable && lines.Length > 0)
            Console.Out.WriteLine();
        foreach (var line in lines)
        {
            if (writer.IsTable)
                Console.Out.WriteLine(line);
            else
                ErrorOutput.Hint(line);
        }
    }
}
