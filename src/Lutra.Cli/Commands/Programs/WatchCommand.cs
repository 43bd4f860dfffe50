using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Recipes.Failures;

namespace Lutra.Cli.Commands.Programs;

/// <summary>Prints changes, or runs a command after them, until Ctrl+C.</summary>
internal sealed class WatchCommand : JobCommand
{
    private readonly KeySelection keys = new(KeyForms.KeyArgument | KeyForms.PrefixSwitch | KeyForms.Range, isRequired: true);
    private readonly MomentOption at = new("--at", "Begin with this revision, or after this time [default: now]", "--revision");
    private readonly Option<bool> previous = new("--prev") { Description = "Also show the previous value" };
    private readonly Option<bool> noPuts = new("--no-puts") { Description = "Do not show puts" };
    private readonly Option<bool> noDeletes = new("--no-deletes") { Description = "Do not show deletions" };
    private readonly WatchInputOptions input = new();
    private readonly PassUserOption passUser = new();

    public WatchCommand()
        : base("watch", "Prints changes of keys, or runs a command after them")
    {
        keys.AddTo(this);
        Words.HelpName = $"[{Words.HelpName}]";
        Add(Words);
        Add(at);
        Add(previous);
        Add(noPuts);
        Add(noDeletes);
        Array.ForEach(input.All, Add);
        Add(passUser);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var range = keys.Of(parsed);
        if (keys.KeyOf(parsed) is "")
            throw new UsageException("Specify a key, or use --prefix.");
        if (HasCommand(parsed))
        {
            Refuse(parsed, "cannot be combined with a command", [.. keys.Bounds, at, previous, noPuts, noDeletes]);
            keys.RefuseEmpty(parsed);
            passUser.Apply(parsed);
            var isPrefix = !range.IsSingleKey;
            var job = new WatchJob(client, keys.KeyOf(parsed) ?? keys.PrefixOf(parsed)!, isPrefix, input.Of(parsed, isPrefix));
            return await SuperviseAsync(parsed, "KEY", job.RunAsync);
        }

        Refuse(parsed, "needs a command after --", [.. input.All, passUser]);
        var first = await at.Of(parsed).FirstChangeAsync(client.History, default, cancellationToken);
        var watch = new WatchOperation(range, first, parsed.GetValue(previous), parsed.GetValue(noPuts), parsed.GetValue(noDeletes));
        _ = FreezeProbe.RunAsync(client, ClientFailures.Of(client).Watches, cancellationToken);
        try
        {
            await foreach (var batch in client.WatchAsync(watch, cancellationToken))
            {
                foreach (var change in batch.Events)
                    Show(change, writer);
                Console.Out.Flush();
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ctrl+C is the normal end of a watch.
        }

        return ExitCode.Ok;
    }

    private static void Show(WatchEvent change, ResultWriter writer)
    {
        var name = ResultWriter.Text(change.Current.Key.Span);
        if (writer.IsJson)
        {
            var json = new JsonObject { ["type"] = change.IsDelete ? "delete" : "put", ["kv"] = ResultWriter.Json(change.Current, withValue: !change.IsDelete) };
            if (change.Previous is not null)
                json["previous"] = ResultWriter.Json(change.Previous);
            Console.Out.WriteLine(json.ToJsonString());
            return;
        }

        var before = change.Previous is null ? "" : $"\t(was {ResultWriter.Text(change.Previous.Value.Span)})";
        var line = change.IsDelete ? $"\t{name}{before}" : $"\t{name}\t{ResultWriter.Text(change.Current.Value.Span)}{before}";
        var word = change.IsDelete ? "DELETE" : "PUT";
        if (writer.IsTable && ResultWriter.HasColour)
            StandardStreams.RawOut.WriteLine($"{(change.IsDelete ? "\e[31m" : "\e[32m")}{word}\e[0m{line}");
        else
            Console.Out.WriteLine(word + line);
    }
}
