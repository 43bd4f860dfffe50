using System.CommandLine;
using Lutra.Abstractions.History;
using Lutra.Abstractions.Keys;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Diffs;
using Lutra.Settings.Documents;

namespace Lutra.Cli.Commands.Editing;

internal sealed class ApplyCommand : ClientCommand
{
    private const SettingsMistakes OfSecrets = SettingsMistakes.PlainText | SettingsMistakes.MalformedSecret | SettingsMistakes.OtherKey;

    private readonly Argument<string> file = new("file") { Description = "A JSON, YAML or .env file; - is standard input" };
    private readonly Option<string?> prefix = new("--prefix") { Description = "Where the keys go, such as shop/; a missing / is added" };
    private readonly Option<bool> all = new("--all") { Description = "Instead of --prefix: all keys of the store are the settings" };
    private readonly Option<DocumentFormat?> format = new("--format")
    {
        Description = "The format of the file [default: by its name, or else by its content]",
    };

    private readonly Option<bool> prune = new("--prune")
    {
        Description = "Also delete the keys under the prefix that the file lacks, unless they have a lease",
    };

    private readonly Confirmation confirmation = new("Show the whole difference");
    private readonly ShowValuesOption showValues = new();
    private readonly Option<bool> checkSecrets = new("--check-secrets")
    {
        Description = "With =false: allow all mistakes that concern secrets",
        DefaultValueFactory = _ => true,
    };

    private readonly AllowOption allow = new();

    public ApplyCommand()
        : base("apply", "Makes a prefix match a JSON, YAML or .env file")
    {
        Add(file);
        Add(prefix);
        Add(all);
        Add(format);
        Add(prune);
        confirmation.AddTo(this);
        Add(showValues);
        Add(allow);
        Add(checkSecrets);
    }

    protected override async Task<ExitCode> RunAsync(
        ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var given = (parsed.GetValue(prefix), parsed.GetValue(all)) switch
        {
            ({ Length: > 0 } folder, false) => folder,
            (null, true) => "",
            ("", false) => throw new UsageException("--prefix is empty. To write to the root of the store, use --all instead."),
            _ => throw new UsageException("Specify either --prefix, such as --prefix shop/, or --all."),
        };
        var allowed = allow.Of(parsed) | (parsed.GetValue(checkSecrets) ? SettingsMistakes.None : OfSecrets);
        var document = await DocumentFile.ReadAsync(parsed.GetRequiredValue(file), parsed.GetValue(format), cancellationToken);
        var plan = await SettingsPreview.CreateAsync(
            client, given, document, parsed.GetValue(prune), YamlSyntax.FindFault, cancellationToken);

        // This comes before the preview, which could show a plain password.
        plan.Review.Require(allowed, AllowOption.Advice, $"add {prune.Name}");

        // Standard output has only JSON, if that was asked for.
        var text = writer.IsJson ? Console.Error : Console.Out;
        var changes = plan.Changes.Select(change => PreviewedChange.Of(change, showValues.Masks(parsed) ? NameOf(change, given) : null));
        ChangePreview.Write(text, changes, plan.Unchanged, confirmation.IsDryRun(parsed), showValues.Of(parsed));
        foreach (var note in NotesOf(plan, document, CanUndo(client)))
            ErrorOutput.Note(note);

        var writes = plan.Changes.Count > 0 && !confirmation.IsDryRun(parsed);
        if (writes && !await confirmation.GetAsync(parsed, $"Apply {Plural.Of(plan.Changes.Count, "change")}?", cancellationToken))
            return ExitCode.Error;
        if ((writes ? await WriteAsync(plan, allowed, cancellationToken) : plan.Revision) is not { } revision)
        {
            var folder = SettingNames.Quote(KeyFolder.Of(given));
            ErrorOutput.Write($"Keys under {folder} changed meanwhile. Nothing was written; apply it again.");
            return ExitCode.CompareFailed;
        }

        var advice = CanUndo(client) ? $" To take it back: lutra undo {revision}" : "";
        if (writes)
            await text.WriteLineAsync($"Applied as revision {revision}.{advice}", CancellationToken.None);
        if (writer.IsJson)
            ResultWriter.Json(ChangePreview.JsonOf(changes, plan.Unchanged, revision, writes, showValues.Of(parsed)));
        return ExitCode.Ok;
    }

    private static string NameOf(KeyDifference change, string prefix) =>
        SecretMask.NameWithin(KeyFolder.Of(prefix), (change.After ?? change.Before)!.KeyText());

    private static async Task<Revision?> WriteAsync(SettingsPreview plan, SettingsMistakes allowed, CancellationToken cancellationToken)
    {
        try
        {
            return await plan.TryApplyAsync(allowed, cancellationToken);
        }
        catch (LutraException refused) when (refused.Error == LutraError.TooLarge)
        {
            throw new LutraException(
                refused.Error,
                $"{refused.Message.TrimEnd('.')}. Nothing was written. Split the file by prefix, or raise the server's limit "
                + "(--max-request-bytes, --max-txn-ops).",
                refused);
        }
    }

    private static IEnumerable<string> NotesOf(SettingsPreview plan, SettingsDocument document, bool canUndo)
    {
        if (plan.Review.RotatesTo is { } id)
            yield return $"this rotates the secrets to the key {SettingNames.Quote(id)}. Their readers need its private key.";
        KeyValue[] puts = [.. plan.Changes.Select(each => each.After).OfType<KeyValue>()];
        if (Describe(puts.Where(each => each.KeyText().Contains(SettingNames.EscapedSlash, StringComparison.Ordinal))) is { } escaped)
            yield return $"a / within a name is {SettingNames.EscapedSlash} in its key and in .NET's configuration: {escaped}.";
        if (document.IsEnvironment && Describe(puts.Where(each => each.Value.Span.IndexOf("${"u8) >= 0)) is { } literal)
            yield return $"${{NAME}} is stored as text, and is not expanded: {literal}.";
        if (Describe(plan.Kept.Where(each => each.Lease == 0)) is { } others)
            yield return $"not in the file, and deleted only with --prune: {others}.";
        if (Describe(plan.Kept.Where(each => each.Lease != 0)) is { } leased)
            yield return $"not in the file, but kept because of a lease: {leased}.";
        if (Describe(plan.Expiring) is { } expiring)
            yield return $"in the file, but will still expire with a lease: {expiring}.";
        if (canUndo && !plan.Changes.All(new RevertPage().TryAdd))
            yield return "these values are so large that an undo would take several revisions.";

        static string? Describe(IEnumerable<KeyValue> keys) => keys.ToArray() switch
        {
            [] => null,
            [var only] => ResultWriter.Text(only.Key.Span),
            [var first, .. var rest] => $"{ResultWriter.Text(first.Key.Span)} and {Plural.Of(rest.Length, "more key")}",
        };
    }
}
