using System.Collections.Immutable;
using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;
using Lutra.Client;
using Lutra.Server.Doctor;

namespace Lutra.Cli.Client;

/// <summary>Asks all given endpoints at once, and the other members that they name.</summary>
internal sealed class StatusCommand : ClientCommand
{
    // Nodes that are up answer at about the same time. The first answer takes longer, because the program has just started.
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private StatusCommand()
        : base("status", "Shows the members, problems, disks, quota, certificates and backups")
    {
    }

    public static Command Create() => new StatusCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        await using var reports = ReportsOf(parsed);
        var reporting = writer.IsJson ? null : ReportAsync(reports, EndpointsOf(parsed), cancellationToken);
        var asked = await AskAllAsync(parsed, cancellationToken);

        // A node may have been reached through two addresses.
        var rows = asked.Where(row => row.Status is null || asked.First(other => other.Status?.Node == row.Status.Node) == row).ToArray();
        var fault = rows.Any(row => row.Status is not null) ? null : rows[0].Fault;
        if (fault is not null && rows.All(row => row.Fault!.Message == fault.Message))
            throw fault;
        if (writer.IsJson)
            ResultWriter.Json(new JsonArray([.. rows.Select(Json)]));
        else
            writer.CompactRows(
                ["address", "node", "role", "term", "leader", "applied", "revision", "health"],
                rows.Select(row => row.Status is not { } status
                    ? new[] { row.Address, "", "", "", "", "", "", row.Fault!.Message }
                    : [row.Address, status.Label, status.Role.ToString(), $"{status.Term}", status.LeaderLabel ?? "none", $"{status.AppliedIndex}", $"{status.Revision}", status.Health]));
        foreach (var line in rows.SelectMany(row => row.Status?.Waiting ?? []).Distinct().SelectMany(text => TextLayout.Wrap(text, writer.Width)))
            ErrorOutput.Hint(line);
        if (fault is null && reporting is not null && await reporting is { } report)
            WriteReport(report, writer);
        return fault is null ? ExitCode.Ok : ErrorOutput.ExitCodeOf(fault);
    }

    /// <summary>What a node says of the whole cluster; null for etcd and for older versions.</summary>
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
    private static void WriteReport(ClusterReply report, ResultWriter writer)
    {
        if (writer.IsTable)
            Console.Out.WriteLine();
        var width = writer.Width;
        foreach (var line in report.Findings.SelectMany(finding => finding.Lines(width)).Concat(report.Facts.Lines(width)))
        {
            if (writer.IsTable)
                Console.Out.WriteLine(line);
            else
                ErrorOutput.Hint(line);
        }
    }

    /// <summary>The answers in the order in which the addresses became known.</summary>
    private async Task<Row[]> AskAllAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        TimeSpan? given = HasTimeout(parsed) ? TimeoutOf(parsed) : null;
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        late.CancelAfter(given ?? FirstPatience);
        var asked = new OrderedDictionary<Uri, Task<Row>>();
        var hasAnswer = false;
        Ask(EndpointsOf(parsed), TlsOf(parsed) is null ? "http" : "https");
        while (asked.Values.Where(row => !row.IsCompleted).ToArray() is { Length: > 0 } waiting)
        {
            var row = await await Task.WhenAny(waiting);
            cancellationToken.ThrowIfCancellationRequested();
            if (row.Status is null)
                continue;
            if (Ask(row.Members.Select(member => member.ClientAddress).Where(address => address.Length > 0), row.Endpoint.Scheme) || !hasAnswer)
                late.CancelAfter(given ?? Patience);
            hasAnswer = true;
        }

        return await Task.WhenAll(asked.Values);

        // Returns whether any address is new.
        bool Ask(IEnumerable<string> addresses, string scheme)
        {
            var before = asked.Count;
            foreach (var address in addresses)
            {
                var endpoint = Endpoints.Parse(address, scheme);
                if (!asked.ContainsKey(endpoint))
                    asked.Add(endpoint, AskAsync(address, endpoint, parsed, late.Token));
            }

            return asked.Count > before;
        }
    }

    private async Task<Row> AskAsync(string address, Uri endpoint, ParseResult parsed, CancellationToken late)
    {
        try
        {
            await using var client = Connect([endpoint.ToString()], parsed, waitsForStart: false);
            var status = await client.StatusAsync(late);
            return new Row(address, endpoint, status, (await client.MembersAsync(late)).Members, null);
        }
        catch (LutraException fault)
        {
            return new Row(address, endpoint, null, [], fault);
        }
        catch (OperationCanceledException)
        {
            return new Row(address, endpoint, null, [], new LutraException(LutraError.Unavailable, $"The request to {address} timed out."));
        }
    }

    private static JsonObject Json(Row row)
    {
        var json = new JsonObject { ["address"] = row.Address };
        if (row.Status is not { } status)
        {
            json["error"] = row.Fault!.Message;
            return json;
        }

        json["node"] = status.Label;
        json["role"] = status.Role.ToString();
        json["term"] = status.Term;
        json["leader"] = status.LeaderLabel;
        json["commit_index"] = status.CommitIndex;
        json["applied_index"] = status.AppliedIndex;
        json["revision"] = status.Revision.Value;
        json["cluster"] = status.Cluster;
        json["version"] = status.Version;
        json["health"] = status.Health;
        return json;
    }

    private sealed record Row(string Address, Uri Endpoint, NodeStatus? Status, ImmutableArray<ClusterMember> Members, LutraException? Fault);
}
