using System.CommandLine;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Client;

internal sealed class GetCommand : ClientCommand
{
    private readonly Argument<string> key = new("key") { Description = "The key" };
    private readonly Option<long> revision = new("--revision") { Description = "Read the store as of this revision" };
    private readonly Option<bool> local = new("--local") { Description = "Read from the connected node without contacting the leader; may be stale" };

    private GetCommand()
        : base("get", "Prints the value of a key")
    {
        Add(key);
        Add(revision);
        Add(local);
    }

    public static Command Create() => new GetCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var range = new RangeOperation(
            KeyRange.Single(TextFormat.ToBytes(parsed.GetRequiredValue(key))), Revision: new Revision(parsed.GetValue(revision)));
        var options = new ReadOptions(parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable);
        var found = await client.RangeAsync(range, options, cancellationToken);
        if (found.KeyValues.IsEmpty)
        {
            ErrorOutput.Write("Key not found");
            return ExitCode.NotFound;
        }

        if (writer.IsJson)
            ResultWriter.Json(ResultWriter.Json(found.KeyValues[0]));
        else
            writer.WriteValue(found.KeyValues[0].Value.Span);
        return ExitCode.Ok;
    }
}
