using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Keyspace.Reads;
using Lutra.Server.Doctor;
using Lutra.Server.Text;

namespace Lutra.Cli.Commands.Status;

/// <summary>Shows which folders and keys use the space.</summary>
internal sealed class DuCommand : ClientCommand
{
    // With a cold cache, the node reads some thousand blocks from its disk.
    private static readonly TimeSpan UsualTimeout = TimeSpan.FromMinutes(1);

    private readonly KeySelection keys = new(KeyForms.PrefixArgument);
    private readonly Option<int?> limit = new("--limit")
    {
        Description = $"List at most this many folders and keys, up to {UsageRoute.EntriesMax} [default: {UsageRoute.EntriesDefault}]",
        HelpName = "NUMBER",
    };

    public DuCommand()
        : base("du", "Shows the keys, live bytes and history of each folder")
    {
        HasNoTransport();
        keys.AddTo(this);
        Add(limit);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var entriesMax = parsed.GetValue(limit) ?? UsageRoute.EntriesDefault;
        if (entriesMax is < 1 or > UsageRoute.EntriesMax)
            throw new ArgumentException($"--limit is {entriesMax}, but must be from 1 to {UsageRoute.EntriesMax}.");
        await using var reports = ReportsOf(parsed, UsualTimeout);
        var folder = keys.Of(parsed).From.ToArray();
        var (_, usage, json) = await reports.UsageAsync(EndpointsOf(parsed), folder, entriesMax, cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(JsonObject.Create(json)!);
        else if (writer.IsTable)
            WriteTable(usage, writer);
        else
            writer.CompactRows([], usage.Entries.Select(PlainRow));

        foreach (var quota in writer.IsJson ? [] : usage.Quotas.Take(entriesMax))
            Remark(Describe(quota), writer);
        if (usage.Restricted)
            ErrorOutput.Hint("The figures cover only the keys that you may read.");
        if (usage.Rest is not null && !writer.IsTable && !writer.IsJson)
            ErrorOutput.Hint($"Only the largest {entriesMax} are listed. --limit lists more.");
        if (usage.Largest.Any(deep => usage.Entries.All(entry => !entry.NameBytes().SequenceEqual(deep.NameBytes()))) && !writer.IsJson)
            Remark($"Largest: {string.Join(", ", usage.Largest.Select(entry => ShareOf(entry, usage.Total)))}.", writer);
        return ExitCode.Ok;
    }

    // Scripts read the rows, so in a pipe nothing else goes to standard output.
    private static void Remark(string text, ResultWriter writer) => (writer.IsTable ? Console.Out : Console.Error).WriteLine(text);

    private static string Describe(UsageQuota quota) =>
        $"Quota of {ResultWriter.Text(quota.Prefix)}: about {Figures.Size(quota.UsedBytes)} of {Figures.Size(quota.Bytes)} are used "
        + $"({Figures.Count(100.0 * quota.UsedBytes / Math.Max(1, quota.Bytes))} %)."
        + (quota.UsedBytes >= quota.Bytes ? " It is full." : "");

    private static string[] PlainRow(UsageEntry entry) =>
    [
        $"{entry.LiveBytes}", $"{entry.HistoryBytes}", $"{entry.Keys}", entry.Estimated ? "estimated" : "exact",
        ResultWriter.Text(entry.NameBytes()),
    ];

    private static void WriteTable(UsageReply usage, ResultWriter writer)
    {
        List<string[]> rows = [.. usage.Entries.Select(entry => Row(entry, ResultWriter.Text(entry.NameBytes())))];
        if (usage.Rest is { } rest)
            rows.Add(Row(rest, "(others; --limit lists more)"));
        rows.Add(Row(usage.Total, "(total)"));
        writer.CompactRows(["share", "live", "history", "keys", "name"], rows);
        if (usage.Total.Estimated)
            Console.Out.WriteLine("~ marks estimates from a sample.");

        string[] Row(UsageEntry entry, string name)
        {
            var mark = entry.Estimated ? "~" : "";
            return
            [
                $"{ShareOf(entry, usage.Total).Percent} %", mark + Figures.Size(entry.LiveBytes), mark + Figures.Size(entry.HistoryBytes),
                mark + Figures.Count(entry.Keys), name,
            ];
        }
    }

    private static PrefixShare ShareOf(UsageEntry entry, UsageEntry total) => PrefixShare.Of(
        entry.NameBytes(), new KeyUsage(entry.Keys, entry.LiveBytes, entry.HistoryBytes, entry.Estimated),
        Math.Max(1, total.LiveBytes + total.HistoryBytes));
}
