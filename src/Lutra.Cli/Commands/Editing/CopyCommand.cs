using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Text;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Commands.Editing;

/// <summary><c>lutra cp</c> and <c>lutra mv</c>.</summary>
internal sealed class CopyCommand : ClientCommand
{
    private readonly Argument<string> source = new("source") { Description = "A key, or a folder if it ends with / or :" };
    private readonly Argument<string> target = new("target") { Description = "The new name, or the folder that receives the keys" };
    private readonly Option<bool> isPrefix = new("--prefix") { Description = "Take both names as prefixes, even without / or :" };
    private readonly Option<bool> overwrite = new("--overwrite") { Description = "Replace keys that exist with another value" };
    private readonly Option<bool> onlyMissing = new("--only-missing")
    {
        Description = "Leave keys that exist as they are, and add none that would change a list, a shape or a spelling",
    };

    private readonly BeyondFolderOption beyondFolder = new();
    private readonly AllowOption allow = new();
    private readonly Confirmation confirmation = new("List every change");
    private readonly ShowValuesOption showValues = new();
    private readonly bool moves;

    public CopyCommand(bool moves)
        : base(moves ? "mv" : "cp", $"{(moves ? "Renames" : "Copies")} a key or a folder, as one revision")
    {
        this.moves = moves;
        Add(source);
        Add(target);
        Add(isPrefix);
        Add(overwrite);
        Add(moves ? beyondFolder : onlyMissing);
        Add(allow);
        confirmation.AddTo(this);
        Add(showValues);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(onlyMissing) && parsed.GetValue(overwrite))
            throw new UsageException("--only-missing cannot be combined with --overwrite.");
        var names = KeyPair.Of(parsed.GetRequiredValue(source), parsed.GetRequiredValue(target), parsed.GetValue(isPrefix));
        var request = new CopyRequest(TextFormat.ToBytes(names.From), TextFormat.ToBytes(names.To), names.IsPrefix)
        {
            Moves = moves,
            OnlyMissing = parsed.GetValue(onlyMissing),
            FindYamlFault = YamlSyntax.FindFault,
        };
        var allowed = allow.Of(parsed);
        beyondFolder.Check(parsed, moves && names.IsPrefix ? names.From : null);
        var plan = await CopyPlan.CreateAsync(client, request, Revision.None, cancellationToken);
        if (plan.SourceKeys == 0)
            throw new LutraException(LutraError.KeyNotFound, names.DescribeMissing(names.From));

        // This comes before the preview, which could show a plain password.
        var mayReplace = plan.Overwritten == 0 || parsed.GetValue(overwrite);
        if (mayReplace)
            plan.Review.Require(allowed, AllowOption.Advice);

        // Standard output has only JSON, if that was asked for.
        var text = writer.IsJson ? Console.Error : Console.Out;
        var isDryRun = confirmation.IsDryRun(parsed);
        var changes = plan.Changes.Select(change => PreviewOf(change, showValues.Masks(parsed) ? NamesOf(change, request) : null));
        ChangePreview.Write(text, changes, plan.Unchanged, isDryRun, showValues.Of(parsed));
        foreach (var note in plan.Notes)
            ErrorOutput.Note(note);
        if (!mayReplace)
        {
            ErrorOutput.Write($"This would replace {Plural.Of(plan.Overwritten, "key")}, which needs --overwrite. Nothing was written.");
            if (!moves)
                ErrorOutput.Hint("To add only the keys that the target lacks, use --only-missing.");
            return ExitCode.CompareFailed;
        }

        var writes = plan.Changes.Count > 0 && !isDryRun;
        var question = $"{(moves ? "Move" : "Copy")} {ShellWord.Quote(names.From)} to {ShellWord.Quote(names.To)}?";
        if (writes && !await confirmation.GetAsync(parsed, question, cancellationToken))
            return ExitCode.Error;
        if ((writes ? await plan.TryApplyAsync(mayReplace, allowed, cancellationToken) : plan.Revision) is not { } revision)
        {
            ErrorOutput.Write("Some of these keys changed meanwhile. Nothing was written; run the command again.");
            return ExitCode.CompareFailed;
        }

        var advice = CanUndo(client) ? $" To take it back: lutra undo {revision}" : "";
        if (writes)
            await text.WriteLineAsync($"{(moves ? "Moved" : "Copied")} as revision {revision}.{advice}", CancellationToken.None);
        if (writer.IsJson)
        {
            var json = ChangePreview.JsonOf(changes, plan.Unchanged, revision, writes, showValues.Of(parsed));
            if (request.OnlyMissing)
                json["left_out"] = new JsonArray([.. plan.LeftOut.Select(name => (JsonNode)name)]);
            ResultWriter.Json(json);
        }

        return ExitCode.Ok;
    }

    // A value is a secret if its old or its new name says so. Only the originals of a move are deleted.
    private static string NamesOf(KeyDifference change, CopyRequest request)
    {
        var rest = change.Key.Span[(change.After is null ? request.From : request.To).Length..];
        return Encoding.UTF8.GetString([.. request.From.Span, .. rest, (byte)'\n', .. request.To.Span, .. rest]);
    }

    // A value that only gets another name needs no review.
    private static PreviewedChange PreviewOf(KeyDifference difference, string? names)
    {
        var change = PreviewedChange.Of(difference, names);
        return change.Sign == '~' ? change : change with { Values = () => Shorten(change.Values()) };

        static (string?, string?) Shorten((string? Before, string? After) values) => (Start(values.Before), Start(values.After));

        static string? Start(string? value) => value is null ? null : PrintableText.Shorten(value, DiffView.ShortValueBytes);
    }
}
