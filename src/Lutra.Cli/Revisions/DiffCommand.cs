using System.CommandLine;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Revisions;

/// <summary>Lists the keys whose value or lease differs between two times or revisions.</summary>
internal sealed class DiffCommand : ClientCommand
{
    private readonly KeySelection keys = new(KeyForms.KeyArgument);
    private readonly MomentOption from =
        new("--from", $"Compare the store as of this revision or time: {PointInTime.Examples}", "--from-revision");

    private readonly MomentOption to = new("--to", "With the store as of this revision or time [default: now]", "--to-revision");
    private readonly LocalOption local = new();
    private readonly Option<bool> leases = new("--leases") { Description = "Add the leases before and after as columns to plain output" };
    private readonly BackupSourceOptions backup = new();

    private DiffCommand()
        : base("diff", "Shows which keys differ between two points in time")
    {
        keys.AddTo(this);
        Add(from);
        Add(to);
        Add(local);
        Add(leases);
        backup.AddTo(this);
    }

    public static Command Create() => new DiffCommand();

    protected override Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        if (!from.IsGiven(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify what to compare with, such as --from '10m ago' or --from 42.");
        if (backup.IsGiven(parsed) && parsed.GetValue(local))
            throw new LutraException(LutraError.InvalidArgument, "--from-backup cannot be combined with --local.");
        var options = local.Of(parsed);
        var (range, first, last) = (keys.Of(parsed), from.Of(parsed), to.Of(parsed));
        return backup.ReadAsync(parsed, client, first, last, PrintAsync, cancellationToken);

        async Task<ExitCode> PrintAsync(ILutraHistory history, CancellationToken stop)
        {
            var query = new DiffQuery(range, await first.ResolveAsync(history, options, stop))
            {
                To = await last.ResolveAsync(history, options, stop),
            };
            var (count, withLeases) = (0L, parsed.GetValue(leases));
            do
            {
                var page = await history.DiffPageAsync(query, options, stop);
                if (!page.Items.IsEmpty)
                    Console.Out.WriteLine(string.Join(Environment.NewLine, page.Items.Select(each => Line(each, writer, withLeases))));
                count += page.Items.Length;
                query = query with { To = page.Revision, Page = page.Next };
            }
            while (query.Page is not null);

            if (writer.IsTable)
                ErrorOutput.Hint($"{Plural.Of(count, "key differs", "keys differ")} between revisions {query.From} and {query.To}.");
            return ExitCode.Ok;
        }
    }

    private static string Line(KeyDifference difference, ResultWriter writer, bool withLeases)
    {
        if (writer.IsJson)
            return ChangeText.Json(difference).ToJsonString();
        var (type, key, (before, after)) = (ChangeText.TypeOf(difference), ResultWriter.Text(difference.Key.Span), difference);
        if (!writer.IsTable)
        {
            var columns = withLeases ? ChangeText.LeaseColumn(before) + ChangeText.LeaseColumn(after) : "";
            return $"{type}\t{key}\t{ChangeText.Whole(before)}\t{ChangeText.Whole(after)}{columns}";
        }

        var values = new[] { before, after }.OfType<KeyValue>().Select(each => ChangeText.Short(each) + ChangeText.LeaseNote(each));
        return $"{type}  {key}  {string.Join(" -> ", values)}";
    }
}
