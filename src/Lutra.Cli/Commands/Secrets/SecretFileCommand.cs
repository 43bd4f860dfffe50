using System.CommandLine;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Cli.Commands.Secrets;

/// <summary>Base of the commands that encrypt values of a settings file in place.</summary>
internal abstract class SecretFileCommand : SecretCommand
{
    protected const string FileDescription = "A JSON, YAML or .env file, which is changed in place; - filters standard input";

    // Shorter values occur in a file by chance.
    private const int DistinctiveLength = 6;

    private readonly Option<string> publicKey = new("--public-key-file")
    {
        Description = "The public key to encrypt with [required]",
        HelpName = "FILE",
        Required = true,
    };

    protected SecretFileCommand(string name, string description)
        : base(name, description)
    {
        Add(publicKey);
        Add(Format);
    }

    protected RsaSecurityKey PublicKeyOf(ParseResult parsed) => SecretKeyFile.ReadPublic(parsed.GetRequiredValue(publicKey));

    /// <summary>Returns the settings to encrypt, with their plain values.</summary>
    protected abstract IEnumerable<Setting> Choose(SettingsSource source, string keyId, ParseResult parsed);

    protected async Task EncryptFileAsync(string path, ParseResult parsed, CancellationToken cancellationToken)
    {
        var key = PublicKeyOf(parsed);
        var source = new SettingsSource(path, await ReadAsync(path, cancellationToken), parsed.GetValue(Format));
        Setting[] chosen = [.. Choose(source, key.KeyId, parsed).DistinctBy(each => each.Source)];
        var secrets = chosen.ToDictionary(each => each.Source, each => SecretValue.Encrypt(each.Value, key));
        var content = source.Replace(secrets);
        if (OutputFile.IsStream(path))
            await StandardStreams.Output.WriteAsync(content, cancellationToken);
        else if (chosen.Length > 0)
            await OutputFile.WriteAsync(path, file => file.WriteAsync(content, cancellationToken).AsTask());

        foreach (var setting in source.Settings.Where(each => secrets.ContainsKey(each.Source)))
            ErrorOutput.Hint($"Encrypted {SettingNames.Quote(setting.Path)}.");
        foreach (var setting in chosen.Where(each => each.Value.Length >= DistinctiveLength && source.Contains(content, each.Value)))
            ErrorOutput.Note($"the plain value of {SettingNames.Quote(setting.Path)} also occurs elsewhere in the file.");
        if (chosen.Length == 0)
            ErrorOutput.Hint("No changes.");
    }
}
