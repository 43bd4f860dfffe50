using System.CommandLine;
using System.Text.Json.Nodes;
using Lutra.Cli.Client;
using Lutra.Cli.Input;
using Lutra.Cli.Output;

namespace Lutra.Cli.Commands.Keys;

internal sealed class DelCommand : ClientCommand
{
    private const int KeysShown = 10;

    // Millions of keys take longer than the usual timeout.
    private static readonly TimeSpan RangeTimeout = TimeSpan.FromMinutes(10);

    private readonly KeySelection keys = new(KeyForms.KeyArgument | KeyForms.Range, isRequired: true);
    private readonly BeyondFolderOption beyondFolder = new();
    private readonly Confirmation confirmation = new("Count the keys, show the first ones", "Delete a range without confirmation");

    public DelCommand()
        : base("del", "Deletes a key, or a range of keys")
    {
        Aliases.Add("delete");
        Aliases.Add("rm");
        keys.AddTo(this);
        Add(beyondFolder);
        confirmation.AddTo(this);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var what = keys.Of(parsed, notesFolder: false);
        keys.RefuseEmpty(parsed);
        beyondFolder.Check(parsed, keys.PrefixOf(parsed));
        if (confirmation.IsDryRun(parsed))
            return ExitCodeOf(parsed, await PreviewAsync(client, what, keys.Describe(parsed), writer, cancellationToken));
        if (!what.IsSingleKey && !confirmation.IsGiven(parsed))
        {
            var count = (await client.RangeAsync(new RangeOperation(what, CountOnly: true), default, cancellationToken)).Count;
            if (count > 0 && !await Confirmation.AskAsync($"Delete {Plural.Of(count, "key")} {keys.Describe(parsed)}?", cancellationToken))
                return ExitCode.Error;
        }

        var done = await client.DeleteAsync(new DeleteOperation(what), default, cancellationToken);
        writer.Write(new JsonObject { ["deleted"] = done.Deleted, ["revision"] = done.Revision.Value }, $"{done.Deleted}");
        if (!what.IsSingleKey && done.Deleted > 0 && (writer.IsTable || what == KeyRange.All) && CanUndo(client))
            ErrorOutput.Hint($"To get the keys back: lutra undo {done.Revision}");
        return ExitCodeOf(parsed, done.Deleted);
    }

    protected override TimeSpan TimeoutOf(ParseResult parsed) =>
        keys.KeyOf(parsed) is null && !HasTimeout(parsed) ? RangeTimeout : base.TimeoutOf(parsed);

    private static async Task<long> PreviewAsync(
        ILutraClient client, KeyRange what, string description, ResultWriter writer, CancellationToken cancellationToken)
    {
        var found = await client.RangeAsync(new RangeOperation(what, KeysShown, KeysOnly: true), default, cancellationToken);
        ErrorOutput.Hint($"Would delete {Plural.Of(found.Count, "key")} {description}.");
        foreach (var each in found.KeyValues)
            ErrorOutput.Hint($"  {ResultWriter.Text(each.Key.Span)}");
        if (found.Count > found.KeyValues.Length)
            ErrorOutput.Hint($"  ... and {Plural.Of(found.Count - found.KeyValues.Length, "more key")}; lutra keys lists all");
        writer.Write(
            new JsonObject { ["deleted"] = 0, ["revision"] = found.Revision.Value, ["would_delete"] = found.Count },
            $"{found.Count}");
        return found.Count;
    }

    private ExitCode ExitCodeOf(ParseResult parsed, long count)
    {
        if (count > 0 || keys.KeyOf(parsed) is null)
            return ExitCode.Ok;
        keys.NoteFolder(parsed);
        return ExitCode.NotFound;
    }
}
