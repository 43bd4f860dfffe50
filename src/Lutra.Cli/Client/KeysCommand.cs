using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Output;

namespace Lutra.Cli.Client;

internal sealed class KeysCommand : ClientCommand
{
    private readonly Argument<string?> prefix = new("prefix")
    {
        Description = "Only keys with this prefix [default: all keys]",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly RangeOptions range = new();
    private readonly Option<long> limit = new("--limit") { Description = "The maximum number of keys; 0: all" };
    private readonly RevisionOptions revision = RevisionOptions.OfRead();
    private readonly Option<bool> values = new("--values") { Description = "Also show the values" };
    private readonly Option<bool> count = new("--count") { Description = "Only count the keys" };
    private readonly Option<bool> local = new("--local") { Description = "Read from the connected node without contacting the leader; may be stale" };

    private KeysCommand()
        : base("keys", "Lists keys in order")
    {
        Aliases.Add("ls");
        Add(prefix);
        range.AddTo(this);
        Add(limit);
        revision.AddTo(this);
        Add(values);
        Add(count);
        Add(local);
    }

    public static Command Create() => new KeysCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var options = new ReadOptions(parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable);
        var wanted = range.Of(parsed, parsed.GetValue(prefix));
        var at = await revision.ResolveAsync(client, parsed, options, cancellationToken);
        if (parsed.GetValue(count))
        {
            var counted = await client.RangeAsync(new RangeOperation(wanted, CountOnly: true, Revision: at), options, cancellationToken);
            if (writer.IsJson)
                ResultWriter.Json(new JsonObject { ["count"] = counted.Count, ["revision"] = counted.Revision.Value });
            else
                Console.Out.WriteLine(counted.Count);
            return ExitCode.Ok;
        }

        var read = new RangeOperation(wanted, parsed.GetValue(limit), at, KeysOnly: !parsed.GetValue(values));
        await KeyListing.PrintAsync(client, read, options, writer, secrets: null, cancellationToken);
        return ExitCode.Ok;
    }
}
