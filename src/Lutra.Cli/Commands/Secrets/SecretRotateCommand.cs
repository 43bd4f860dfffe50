using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Secrets;

internal sealed class SecretRotateCommand : SecretFileCommand
{
    private readonly Argument<string> file = new("file") { Description = FileDescription };
    private readonly SecretKeyOption secretKey = new();

    public SecretRotateCommand()
        : base("rotate", "Encrypts the secrets of a settings file again, for another key")
    {
        Add(file);
        Add(secretKey);
    }

    protected override Task RunAsync(ParseResult parsed, CancellationToken cancellationToken) =>
        EncryptFileAsync(parsed.GetRequiredValue(file), parsed, cancellationToken);

    protected override IEnumerable<Setting> Choose(SettingsSource source, string keyId, ParseResult parsed)
    {
        var secrets = secretKey.Of(parsed);
        return source.Settings
            .Where(each => SecretValue.IsMarked(each.Value) && SecretValue.TryParse(each.Value)?.KeyId != keyId)
            .Select(each => each with { Value = secrets.Decrypt(each.Path, each.Value) });
    }
}
