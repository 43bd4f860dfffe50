using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Spectre.Console;

namespace Lutra.Cli.Client;

internal sealed class DelCommand : ClientCommand
{
    // Millions of keys take longer than the usual timeout.
    private static readonly TimeSpan RangeTimeout = TimeSpan.FromMinutes(10);

    private readonly Argument<string?> key = new("key") { Description = "The key", Arity = ArgumentArity.ZeroOrOne };
    private readonly RangeOptions range = new();
    private readonly Option<bool> yes = new("--yes", "-y") { Description = "Delete a range without confirmation" };

    private DelCommand()
        : base("del", "Deletes a key, or a range of keys")
    {
        Aliases.Add("delete");
        Aliases.Add("rm");
        Add(key);
        range.AddTo(this);
        Add(yes);
    }

    public static Command Create() => new DelCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var single = parsed.GetValue(key);
        if (single is null == !range.IsGiven(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify either a key, or a range with --prefix, --from or --to.");
        if (single is null && !parsed.GetValue(yes) && !await ConfirmAsync(client, range.Of(parsed), cancellationToken))
            return ExitCode.Error;

        var what = single is null ? range.Of(parsed) : KeyRange.Single(TextFormat.ToBytes(single));
        var done = await client.DeleteAsync(new DeleteOperation(what), default, cancellationToken);
        if (writer.IsJson)
            ResultWriter.Json(new JsonObject { ["deleted"] = done.Deleted, ["revision"] = done.Revision.Value });
        else
            Console.Out.WriteLine(done.Deleted);
        if (single is null && done.Deleted > 0 && writer.IsTable && CanUndo(client))
            ErrorOutput.Hint($"To get the keys back: lutra undo {done.Revision}");
        if (done.Deleted == 0 && single is [.., '/' or '*'])
            ErrorOutput.Hint($"To delete all keys with a prefix: lutra del --prefix '{ResultWriter.Text(single.TrimEnd('*'))}'");
        return done.Deleted == 0 && single is not null ? ExitCode.NotFound : ExitCode.Ok;
    }

    protected override TimeSpan TimeoutOf(ParseResult parsed) => range.IsGiven(parsed) && !HasTimeout(parsed) ? RangeTimeout : base.TimeoutOf(parsed);

    private static async Task<bool> ConfirmAsync(ILutraClient client, KeyRange what, CancellationToken cancellationToken)
    {
        var counted = await client.RangeAsync(new RangeOperation(what, CountOnly: true), default, cancellationToken);
        if (counted.Count == 0)
            return true;
        var keys = Plural.Of(counted.Count, "key");
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
        {
            ErrorOutput.Write($"This would delete {keys}. Confirm with --yes, because standard input is not a terminal.");
            return false;
        }

        return ResultWriter.Styled.Confirm($"Delete {keys}?", defaultValue: false);
    }
}
