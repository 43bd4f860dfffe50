using System.CommandLine;
using System.Text.Json;
using Lutra.Cli.Client;
using Lutra.Cli.Output;
using Lutra.Server.Doctor;
using Lutra.Server.Text;

namespace Lutra.Cli.Commands.Status;

/// <summary>Lists the clients of all nodes with what they cost.</summary>
internal sealed class ClientsCommand : ClientCommand
{
    private const int LimitDefault = 30;

    // On a narrower terminal, columns of zeros are left out.
    private const int FullWidthMin = 120;

    // A kind of request is named if it causes at least this part of its client's cost.
    private const double KindShareMin = 0.2;

    private static readonly Dictionary<string, Func<ClusterClient, double>> Orders = new()
    {
        ["cost"] = client => client.Cost,
        ["requests"] = client => client.Requests,
        ["failed"] = client => client.Failed,
        ["time"] = client => client.Millis,
        ["sent"] = client => client.SentBytes,
        ["connections"] = client => client.Connections,
        ["watches"] = client => client.Watches,
        ["scanned"] = client => client.Scanned,
        ["leases"] = client => client.Leases,
    };

    private readonly Option<string?> sort = new("--sort") { Description = "The column to sort by [default: cost]" };

    private readonly Option<int?> limit = new("--limit")
    {
        Description = $"List at most this many clients; 0: all [default: {LimitDefault}]",
        HelpName = "NUMBER",
    };

    public ClientsCommand()
        : base("clients", "Lists the clients of all nodes, the costliest first")
    {
        HasNoTransport();
        sort.AcceptOnlyFromAmong([.. Orders.Keys]);
        sort.HelpName = string.Join('|', Orders.Keys);
        Add(sort);
        Add(limit);
    }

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
        else if (writer.IsTable)
            WriteTable(writer, [.. shown.Select(one => Array.ConvertAll(Row(one, totalCost), ResultWriter.Text))]);
        else
            writer.CompactRows([], shown.Select(one => Array.ConvertAll(PlainRow(one), ResultWriter.Text)));

        if (!writer.IsJson)
        {
            foreach (var fleet in all.Fleets ?? [])
                ErrorOutput.Hint(ResultWriter.Text($"Fleet: {fleet}"));

            // Scripts rely on the number of fields in a pipe.
            if (!writer.IsTable && all.Clients.MaxBy(one => one.Failed) is { Failed: > 0 } worst)
                ErrorOutput.Hint(ResultWriter.Text($"{worst.Address} has the most failed requests: {worst.Failed}{ErrorOf(worst)}."));
        }

        if (shown.Length < all.Clients.Length)
            ErrorOutput.Hint($"{shown.Length} of {all.Clients.Length} clients are listed. --limit 0 lists all.");
        if (all.Restricted)
            ErrorOutput.Hint("Only your own clients are listed. The role root sees all.");
        foreach (var gap in all.Gaps)
            ErrorOutput.Hint(ResultWriter.Text(gap));
        return ExitCode.Ok;
    }

    private static void WriteTable(ResultWriter writer, string[][] rows)
    {
        string[] names =
            ["user", "address", "cost", "requests", "failed", "time", "sent", "conns", "watches", "scanned", "leases", "busiest"];
        var keepsZeros = writer.Width >= FullWidthMin || rows.Length == 0;
        int[] kept = [.. Enumerable.Range(0, names.Length).Where(at => keepsZeros || rows.Any(row => row[at] != "0"))];
        writer.CompactRows([.. kept.Select(at => names[at])], rows.Select(row => Array.ConvertAll(kept, at => row[at])));
    }

    private static string[] Row(ClusterClient client, long totalCost) =>
    [
        client.User ?? "-", client.Address, Percent(client.Cost, totalCost), Figures.Count(client.Requests), Figures.Count(client.Failed),
        Figures.Millis(client.Millis), Figures.Size(client.SentBytes), Figures.Count(client.Connections), Figures.Count(client.Watches),
        Figures.Count(client.Scanned), Figures.Count(client.Leases),
        string.Join(", ", client.Kinds.Where((kind, rank) => rank == 0 || kind.Cost >= client.Cost * KindShareMin)
            .Select(kind => $"{kind.Request} {kind.Prefix}".TrimEnd())) + ErrorOf(client),
    ];

    private static string[] PlainRow(ClusterClient client) =>
    [
        client.User ?? "-", client.Address, $"{client.Cost}", $"{client.Requests}", $"{(long)client.Millis}",
        $"{client.SentBytes}", $"{client.Watches}", $"{client.Leases}", client.Request, client.Prefix,
    ];

    private static string ErrorOf(ClusterClient client) => client.LastError is { } code ? $" (last error: {code})" : "";

    private static string Percent(long part, long whole) => $"{Figures.Count(100.0 * part / Math.Max(1, whole))} %";
}
