using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Revisions;

/// <summary>Lists the keys whose values differ between two times or revisions.</summary>
internal sealed class DiffCommand : ClientCommand
{
    private readonly KeySelection keys = new();
    private readonly RevisionOptions from = new("--from-revision", "Compare the store as of this revision", "--from", $"Compare the store as of this time: {PointInTime.Examples}");
    private readonly RevisionOptions to = new("--to-revision", "With the store as of this revision", "--to", "With the store as of this time [default: now]");
    private readonly Option<bool> local = new("--local") { Description = "Read from the connected node without contacting the leader; may be stale" };

    private DiffCommand()
        : base("diff", "Shows which keys differ between two points in time")
    {
        keys.AddTo(this);
        from.AddTo(this);
        to.AddTo(this);
        Add(local);
    }

    public static Command Create() => new DiffCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        if (!from.IsGiven(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify what to compare with, such as --from '10m ago' or --from-revision 42.");
        var options = new ReadOptions(parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable);
        var query = new DiffQuery(keys.Of(parsed), await from.ResolveAsync(client, parsed, options, cancellationToken))
        {
            To = await to.ResolveAsync(client, parsed, options, cancellationToken),
        };
        var count = 0L;
        do
        {
            var page = await client.History.DiffPageAsync(query, options, cancellationToken);
            if (!page.Items.IsEmpty)
                Console.Out.WriteLine(string.Join(Environment.NewLine, page.Items.Select(difference => Line(difference, writer))));
            count += page.Items.Length;
            query = query with { To = page.Revision, Page = page.Next };
        }
        while (query.Page is not null);

        if (writer.IsTable)
            ErrorOutput.Hint($"{Plural.Of(count, "key differs", "keys differ")} between revisions {query.From} and {query.To}.");
        return ExitCode.Ok;
    }

    private static string Line(KeyDifference difference, ResultWriter writer)
    {
        var (before, after) = difference;
        var type = before is null ? "created" : after is null ? "deleted" : "changed";
        if (writer.IsJson)
        {
            var json = new JsonObject { ["type"] = type };
            if (before is not null)
                json["before"] = ResultWriter.Json(before);
            if (after is not null)
                json["after"] = ResultWriter.Json(after);
            return json.ToJsonString();
        }

        var key = ResultWriter.Text(difference.Key.Span);
        return writer.IsTable
            ? $"{type}  {key}  {string.Join(" -> ", new[] { before, after }.OfType<KeyValue>().Select(ChangeText.Short))}"
            : $"{type}\t{key}\t{ChangeText.Whole(before)}\t{ChangeText.Whole(after)}";
    }
}
