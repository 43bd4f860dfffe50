using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Protocol;

namespace Lutra.Cli.Client;

/// <summary>Asks a node to check the whole cluster, and prints what is wrong, why it matters and what helps.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    private DoctorCommand()
        : base("doctor", "Checks the cluster for current and upcoming problems, and suggests fixes") => HasNoTransport();

    public static Command Create() => new DoctorCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var endpoints = EndpointsOf(parsed);
        var (_, reply, json) = await reports.FindingsAsync(
            endpoints, endpoints.Count > 1 ? failure => ErrorOutput.Hint(failure.Message) : null, cancellationToken);
        var findings = reply.Findings;
        if (writer.IsJson)
        {
            ResultWriter.Json(JsonObject.Create(json)!);
        }
        else
        {
            var width = Console.IsOutputRedirected ? int.MaxValue : Math.Max(Console.WindowWidth, 40);
            foreach (var line in findings.SelectMany(finding => finding.Lines(width)))
                Console.Out.WriteLine(line);
            var members = Plural.Of(reply.Members, "member is", "members are");
            Console.Out.WriteLine($"{reply.Answering} of {members} reachable.{(findings.Length == 0 ? " No problems found." : "")}");
        }

        return findings.Any(finding => finding.Level == FindingLevel.Problem) ? ExitCode.Error : ExitCode.Ok;
    }
}
