using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Keys;

internal sealed class KeysCommand : ClientCommand
{
    private readonly KeySelection keys = new(KeyForms.PrefixArgument | KeyForms.Range);
    private readonly Option<long> limit = new("--limit") { Description = "The maximum number of keys; 0: all" };
    private readonly MomentOption moment = MomentOption.At();
    private readonly Option<bool> values = new("--values") { Description = "Also show the values" };
    private readonly Option<bool> count = new("--count") { Description = "Only count the keys" };
    private readonly LocalOption local = new();

    public KeysCommand()
        : base("keys", "Lists keys in order")
    {
        Aliases.Add("ls");
        keys.AddTo(this);
        Add(limit);
        Add(moment);
        Add(values);
        Add(count);
        Add(local);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var options = local.Of(parsed);
        var wanted = keys.Of(parsed);
        var at = await moment.Of(parsed).ResolveAsync(client.History, options, cancellationToken);
        if (parsed.GetValue(count))
        {
            var counted = await client.RangeAsync(new RangeOperation(wanted, CountOnly: true, Revision: at), options, cancellationToken);
            writer.Write(new JsonObject { ["count"] = counted.Count, ["revision"] = counted.Revision.Value }, $"{counted.Count}");
            return ExitCode.Ok;
        }

        var read = new RangeOperation(wanted, parsed.GetValue(limit), at, KeysOnly: !parsed.GetValue(values));
        await KeyListing.PrintAsync(client, read, options, writer, secrets: null, cancellationToken);
        return ExitCode.Ok;
    }
}
