using System.CommandLine;
using Lutra.Abstractions.Keys;
using Lutra.Cli.Client;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Keys;

internal sealed class GetCommand : ClientCommand
{
    private readonly KeySelection keys = new(KeyForms.KeyArgument | KeyForms.Range, isRequired: true);
    private readonly Option<long> limit = new("--limit") { Description = "The maximum number of keys; 0: all" };
    private readonly Option<DocumentFormat?> format = new("--format")
    {
        Description = "With --prefix: write a settings file for lutra apply. A missing / is added to the prefix",
    };

    private readonly Option<bool> typed = new("--typed") { Description = "With --format json: write booleans and numbers without quotes" };
    private readonly Option<bool> decrypt = new("--decrypt") { Description = "Print secrets in plain text. Needs their private key" };
    private readonly SecretKeyOption secretKey = new();
    private readonly MomentOption at = MomentOption.At();
    private readonly LocalOption local = new();

    public GetCommand()
        : base("get", "Prints the value of a key, or the keys and values of a prefix")
    {
        keys.AddTo(this);
        Add(limit);
        Add(format);
        Add(typed);
        Add(decrypt);
        Add(secretKey);
        Add(at);
        Add(local);
    }

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var (wanted, start, asFile) = (keys.Of(parsed, notesFolder: false), keys.PrefixOf(parsed), parsed.GetValue(format));
        if (asFile is not null && parsed.GetValue(limit) != 0)
            throw new UsageException("--format writes a whole prefix, and cannot be combined with --limit.");
        if (asFile is not null && start is null)
            throw new UsageException("--format needs --prefix. For one key as JSON, use -o json.");
        if (asFile is not null)
            keys.RefuseEmpty(parsed);
        if (asFile is not (null or DocumentFormat.Json) && writer.IsJson)
            throw new UsageException("--format and -o json ask for different formats.");
        if (parsed.GetValue(typed) && asFile != DocumentFormat.Json)
            throw new UsageException("--typed needs --format json.");
        if (parsed.GetValue(secretKey) is { Length: > 0 } && !parsed.GetValue(decrypt))
            throw new UsageException($"{secretKey.Name} needs --decrypt.");

        var secrets = parsed.GetValue(decrypt) ? secretKey.Of(parsed) : null;
        var options = local.Of(parsed);
        var moment = at.Of(parsed);
        var revision = await moment.ResolveAsync(client.History, options, cancellationToken);
        var range = new RangeOperation(wanted, parsed.GetValue(limit), revision);
        if (!wanted.IsSingleKey)
        {
            var stored = asFile is null ? null : await StoredSettings.ReadAsync(
                client, start!, options, revision, cancellationToken, skipping: new BinaryKeyNotes(int.MaxValue).Add);
            var count = stored is null
                ? await KeyListing.PrintAsync(client, range, options, writer, secrets, cancellationToken)
                : Print(stored, asFile!.Value, parsed.GetValue(typed), secrets);
            if (count > 0)
                return ExitCode.Ok;
            ErrorOutput.Write(start is null
                ? $"There is no key {keys.Describe(parsed)}."
                : $"No key begins with {SettingNames.Quote(asFile is null ? start : KeyFolder.Of(start))}.");
            return ExitCode.NotFound;
        }

        var found = await client.RangeAsync(range, options, cancellationToken);
        if (found.KeyValues.IsEmpty)
        {
            ErrorOutput.Write(moment.Time is not null ? $"Key not found at that time (revision {range.Revision})" : "Key not found");
            keys.NoteFolder(parsed);
            return ExitCode.NotFound;
        }

        var shown = secrets?.Decrypt(found.KeyValues[0]) ?? found.KeyValues[0];
        if (writer.IsJson)
            ResultWriter.Json(ResultWriter.Json(shown));
        else
            writer.WriteValue(shown.Value.Span);
        return ExitCode.Ok;
    }

    /// <returns>The number of keys.</returns>
    private static int Print(StoredSettings stored, DocumentFormat format, bool typed, SecretKeyRing? secrets)
    {
        if (secrets is not null)
            stored = new StoredSettings(stored.Prefix, stored.Revision, stored.Keys.Select(key => RequireText(secrets.Decrypt(key))));
        Console.Out.Write(DocumentFile.Write(stored, format, typed));
        if (stored.Keys.Length > SettingsDocument.KeysMax)
            ErrorOutput.Note($"this file has {stored.Keys.Length} keys, and lutra apply takes at most {SettingsDocument.KeysMax}.");
        return stored.Keys.Length;
    }

    private static KeyValue RequireText(KeyValue decrypted) => KeyKinds.IsText(decrypted.Value.Span)
        ? decrypted
        : throw new UsageException($"The secret {SettingNames.Quote(decrypted.KeyText())} is not text. Get it without --format.");
}
