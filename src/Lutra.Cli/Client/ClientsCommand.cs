using System.CommandLine;
using System.Text.Json;
using Lutra.Cli.Output;
using Lutra.Server.Doctor;
using Lutra.Server.Logging;

namespace Lutra.Cli.Client;

/// <summary>Lists the clients of all nodes with what they cost.</summary>
internal sealed class ClientsCommand : ClientCommand
{
    private const int LimitDefault = 30;

    // A kind of request is named if it causes at least this part of its client's cost.
    private const double KindShareMin = 0.2;

    private static readonly Dictionary<string, Func<ClusterClient, double>> Orders = new()
    {
        ["cost"] = client => client.Cost,
        ["requests"] = client => client.Requests,
        ["time"] = client => client.Millis,
        ["sent"] = client => client.SentBytes,
        ["watches"] = client => client.Watches,
        ["leases"] = client => client.Leases,
    };

    private readonly Option<string?> sort = new("--sort") { Description = "The column to sort by [default: cost]" };

    private readonly Option<int?> limit = new("--limit")
    {
        Description = $"List at most this many clients; 0: all [default: {LimitDefault}]",
        HelpName = "NUMBER",
    };

    private ClientsCommand()
        : base("clients", "Lists the clients of all nodes, the costliest first")
    {
        HasNoTransport();
        sort.AcceptOnlyFromAmong([.. Orders.Keys]);
        sort.HelpName = string.Join('|', Orders.Keys);
        Add(sort);
        Add(limit);
    }

    public static Command Create() => new ClientsCommand();

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var countMax = parsed.GetValue(limit) ?? LimitDefault;
        if (countMax < 0)
            throw new ArgumentException($"--limit is {countMax}, but must not be negative.");
        await using var reports = ReportsOf(parsed);
        var all = (await reports.ClientsAsync(EndpointsOf(parsed), cancellationToken)).Reply;
        ClusterClient[] shown =
            [.. all.Clients.OrderByDescending(Orders[parsed.GetValue(sort) ?? "cost"]).Take(countMax == 0 ? int.MaxValue : countMax)];
        var totalCost = all.Clients.Sum(one => one.Cost);
        if (writer.IsJson)
            ResultWriter.Json(JsonSerializer.SerializeToNode(all with { Clients = shown }, DoctorJson.Format.ClientsReply)!);
        else
            writer.CompactRows(
                ["user", "address", "cost", "requests", "time", "sent", "watches", "leases", "busiest"],
                shown.Select(one => Array.ConvertAll(writer.IsTable ? Row(one, totalCost) : PlainRow(one), ResultWriter.Text)));

        if (shown.Length < all.Clients.Length)
            ErrorOutput.Hint($"{shown.Length} of {all.Clients.Length} clients are listed. --limit 0 lists all.");
        if (all.Restricted)
            ErrorOutput.Hint("Only your own clients are listed. The role root sees all.");
        foreach (var gap in all.Gaps)
            ErrorOutput.Hint(ResultWriter.Text(gap));
        return ExitCode.Ok;
    }

    private static string[] Row(ClusterClient client, long totalCost) =>
    [
        client.User ?? "-", client.Address, Percent(client.Cost, totalCost), Figures.Count(client.Requests), Figures.Millis(client.Millis),
        Figures.Size(client.SentBytes), Figures.Count(client.Watches), Figures.Count(client.Leases),
        string.Join(", ", client.Kinds.Where((kind, rank) => rank == 0 || kind.Cost >= client.Cost * KindShareMin)
            .Select(kind => $"{kind.Request} {kind.Prefix}".TrimEnd())),
    ];

    private static string[] PlainRow(ClusterClient client) =>
    [
        client.User ?? "-", client.Address, $"{client.Cost}", $"{client.Requests}", $"{(long)client.Millis}",
        $"{client.SentBytes}", $"{client.Watches}", $"{client.Leases}", client.Request, client.Prefix,
    ];

    private static string Percent(long part, long whole) => $"{Figures.Count(100.0 * part / Math.Max(1, whole))} %";
}
