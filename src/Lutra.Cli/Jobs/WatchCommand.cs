using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Spectre.Console;

namespace Lutra.Cli.Jobs;

/// <summary>Prints changes, or runs a command after them, until Ctrl+C.</summary>
internal sealed class WatchCommand : JobCommand
{
    private readonly Argument<string?> key = new("key") { Description = "The key to watch, or a prefix with --prefix", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> prefix = new("--prefix") { Description = "Watch all keys with this prefix, or all keys if none is given" };
    private readonly Option<string?> from = new("--from") { Description = "The start of the key range (inclusive)" };
    private readonly Option<string?> to = new("--to") { Description = "The end of the key range (exclusive)" };
    private readonly Option<long> revision = new("--revision") { Description = "Start with the changes of this revision [default: only new changes]" };
    private readonly Option<bool> previous = new("--prev") { Description = "Also show the previous value" };
    private readonly Option<bool> noPuts = new("--no-puts") { Description = "Do not show puts" };
    private readonly Option<bool> noDeletes = new("--no-deletes") { Description = "Do not show deletions" };
    private readonly WatchInputOptions input = new();

    private WatchCommand()
        : base("watch", "Prints changes of keys, or runs a command after them")
    {
        Add(key);
        Words.HelpName = $"[{Words.HelpName}]";
        Add(Words);
        Add(prefix);
        Add(from);
        Add(to);
        Add(revision);
        Add(previous);
        Add(noPuts);
        Add(noDeletes);
        Array.ForEach(input.All, Add);
    }

    public static Command Create() => new WatchCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(key) is [.., '/'] folder && RangeOf(parsed).IsSingleKey)
            ErrorOutput.Note($"This watches only the key {ResultWriter.Text(folder)}. For the keys below it, add --prefix.");
        if (HasCommand(parsed))
        {
            Refuse(parsed, "cannot be combined with a command", from, to, revision, previous, noPuts, noDeletes);
            var isPrefix = !RangeOf(parsed).IsSingleKey;
            var job = new WatchJob(client, parsed.GetValue(key)!, isPrefix, input.Of(parsed, isPrefix));
            return await SuperviseAsync(parsed, "KEY", job.RunAsync);
        }

        Refuse(parsed, "needs a command after --", input.All);
        var watch = new WatchOperation(
            RangeOf(parsed), new Revision(parsed.GetValue(revision)), parsed.GetValue(previous), parsed.GetValue(noPuts), parsed.GetValue(noDeletes));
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

    private KeyRange RangeOf(ParseResult parsed)
    {
        var given = parsed.GetValue(key);
        var (first, last) = (parsed.GetValue(from), parsed.GetValue(to));
        if (first is not null || last is not null)
        {
            if (given is not null || parsed.GetValue(prefix))
                throw new LutraException(LutraError.InvalidArgument, "A key or --prefix cannot be combined with --from or --to.");
            return new KeyRange(TextFormat.ToBytes(first ?? ""), TextFormat.ToBytes(last ?? ""));
        }

        if (parsed.GetValue(prefix))
            return KeyRange.Prefix(TextFormat.ToBytes(given ?? ""));
        return given is { Length: > 0 }
            ? KeyRange.Single(TextFormat.ToBytes(given))
            : throw new LutraException(LutraError.InvalidArgument, "Specify a key, or use --prefix.");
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
        if (writer.IsTable)
            ResultWriter.Styled.MarkupLineInterpolated($"[{(change.IsDelete ? "red" : "green")}]{word}[/]{line}");
        else
            Console.Out.WriteLine(word + line);
    }
}
