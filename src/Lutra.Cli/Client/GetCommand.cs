using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Documents;
using Lutra.Secrets;

namespace Lutra.Cli.Client;

internal sealed class GetCommand : ClientCommand
{
    private readonly Argument<string?> key = new("key") { Description = "The key", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> prefix = new("--prefix") { Description = "List all keys with this prefix, with their values" };
    private readonly Option<DocumentFormat?> format = new("--format")
    {
        Description = "With --prefix: write a settings file for lutra apply. A missing / is added to the prefix",
    };

    private readonly Option<bool> typed = new("--typed") { Description = "With --format json: write booleans and numbers without quotes" };
    private readonly Option<bool> decrypt = new("--decrypt") { Description = "Print secrets in plain text. Needs their private key" };
    private readonly SecretKeyOption secretKey = new();
    private readonly RevisionOptions revision = RevisionOptions.OfRead();
    private readonly Option<bool> local = new("--local") { Description = "Read from the connected node without contacting the leader; may be stale" };

    private GetCommand()
        : base("get", "Prints the value of a key, or the keys and values of a prefix")
    {
        Add(key);
        Add(prefix);
        Add(format);
        Add(typed);
        Add(decrypt);
        Add(secretKey);
        revision.AddTo(this);
        Add(local);
    }

    public static Command Create() => new GetCommand();

    protected override async Task<ExitCode> RunAsync(ILutraClient client, ParseResult parsed, ResultWriter writer, CancellationToken cancellationToken)
    {
        var (single, start, asFile) = (parsed.GetValue(key), parsed.GetValue(prefix), parsed.GetValue(format));
        if (single is null == start is null)
            throw new LutraException(LutraError.InvalidArgument, "Specify either a key, or --prefix PREFIX.");
        if (asFile is not null && start is null)
            throw new LutraException(LutraError.InvalidArgument, "--format needs --prefix. For one key as JSON, use -o json.");
        if (asFile is not (null or DocumentFormat.Json) && writer.IsJson)
            throw new LutraException(LutraError.InvalidArgument, "--format and -o json ask for different formats.");
        if (parsed.GetValue(typed) && asFile != DocumentFormat.Json)
            throw new LutraException(LutraError.InvalidArgument, "--typed needs --format json.");
        if (parsed.GetValue(secretKey) is { Length: > 0 } && !parsed.GetValue(decrypt))
            throw new LutraException(LutraError.InvalidArgument, $"{secretKey.Name} needs --decrypt.");

        var secrets = parsed.GetValue(decrypt) ? secretKey.Of(parsed) : null;
        var options = new ReadOptions(parsed.GetValue(local) ? Consistency.Local : Consistency.Linearizable);
        var at = await revision.ResolveAsync(client, parsed, options, cancellationToken);
        if (start is not null)
        {
            var all = new RangeOperation(KeyRange.Prefix(TextFormat.ToBytes(start)), Revision: at);
            var keys = asFile is { } chosen
                ? Print(await StoredSettings.ReadAsync(client, start, options, at, cancellationToken), chosen, parsed.GetValue(typed), secrets)
                : await KeyListing.PrintAsync(client, all, options, writer, secrets, cancellationToken);
            if (keys == 0)
                ErrorOutput.Write($"No key begins with {SettingNames.Quote(asFile is null ? start : SettingNames.Folder(start))}.");
            return keys == 0 ? ExitCode.NotFound : ExitCode.Ok;
        }

        var range = new RangeOperation(KeyRange.Single(TextFormat.ToBytes(single!)), Revision: at);
        var found = await client.RangeAsync(range, options, cancellationToken);
        if (found.KeyValues.IsEmpty)
        {
            ErrorOutput.Write(revision.IsTime(parsed) ? $"Key not found at that time (revision {range.Revision})" : "Key not found");
            if (single is [.., '/' or '*'])
                ErrorOutput.Hint($"To read all keys with a prefix: lutra get --prefix '{ResultWriter.Text(single.TrimEnd('*'))}'");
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
            stored = new StoredSettings(stored.Prefix, stored.Revision, stored.Keys.Select(secrets.Decrypt));
        Console.Out.Write(DocumentFile.Write(stored, format, typed));
        if (stored.Keys.Length > SettingsDocument.KeysMax)
            ErrorOutput.Note($"this file has {stored.Keys.Length} keys, and lutra apply takes at most {SettingsDocument.KeysMax}.");
        return stored.Keys.Length;
    }
}
