using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Protocol.Operators;

namespace Lutra.Cli.Commands.Status;

/// <summary>Asks a node to check the whole cluster, and prints what is wrong, why it matters and what helps.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    // One node has responded by then, and another that hangs must not hold back its findings.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public DoctorCommand()
        : base("doctor", "Checks the cluster for current and upcoming problems, and suggests fixes") => HasNoTransport();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var endpoints = EndpointsOf(parsed);
        var (_, reply, json) = await reports.FindingsAsync(
            endpoints, endpoints.Count > 1 ? failure => ErrorOutput.Hint(failure.Message) : null, cancellationToken);
        var clusters = endpoints.Count > 1 ? await Task.WhenAll(endpoints.Select(each => AskAsync(reports, each, cancellationToken))) : [];
        var refused = await ServedCertificates.CheckAsync(endpoints, TlsOf(parsed), Patience, cancellationToken);
        Finding[] own = [.. SeparateClusters.Among(clusters), .. refused];
        Finding[] findings = [.. own, .. reply.Findings];
        if (writer.IsJson)
        {
            var report = JsonObject.Create(json)!;
            foreach (var finding in Enumerable.Reverse(own))
                report["findings"]!.AsArray().Insert(0, JsonSerializer.SerializeToNode(finding, OperatorJson.Default.Finding));
            ResultWriter.Json(report);
        }
        else
        {
            var width = Console.IsOutputRedirected ? int.MaxValue : Math.Max(Console.WindowWidth, 40);
            foreach (var line in findings.SelectMany(finding => finding.Lines(width)))
                Console.Out.WriteLine(line);
            var members = Plural.Of(reply.Members, "member is", "members are");
            Console.Out.WriteLine($"{reply.Answering} of {members} reachable.{Verdict(findings, clusters)}");
        }

        return findings.Any(finding => finding.Level == FindingLevel.Problem) ? ExitCode.Error : ExitCode.Ok;
    }

    private static string Verdict(Finding[] findings, EndpointIdentity[] endpoints)
    {
        if (findings.Any(finding => finding.Level != FindingLevel.Note))
            return "";

        // A list may have an outdated address. But if most are silent, the node that has answered may have formed a cluster of its own.
        var silent = endpoints.Count(each => each.Cluster is null);
        return silent > endpoints.Length / 2
            ? $" But {silent} of the {endpoints.Length} endpoints did not answer as members. Read their logs."
            : " No problems found.";
    }

    private static async Task<EndpointIdentity> AskAsync(OperatorClient reports, string address, CancellationToken cancellationToken)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        late.CancelAfter(Patience);
        try
        {
            var status = (await reports.StatusAsync(address, late.Token)).Reply;
            return new EndpointIdentity(address, status.Cluster, status.Id, status.Run);
        }
        catch (Exception failure) when (failure is LutraException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ErrorOutput.Note($"{address} gave no status, so it was not compared with the other endpoints.");
            return new EndpointIdentity(address);
        }
    }
}
