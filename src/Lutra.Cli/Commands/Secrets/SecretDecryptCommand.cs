using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Secrets;

internal sealed class SecretDecryptCommand : SecretCommand
{
    private readonly SecretKeyOption secretKey = new();
    private readonly Argument<string> file = new("file") { Description = "A JSON, YAML or .env file; - is standard input" };
    private readonly Argument<string?> name = new("setting")
    {
        Description = "Print only the value of this setting, such as Db/Password",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public SecretDecryptCommand()
        : base("decrypt", "Prints a settings file, or one of its values, with the secrets in plain text")
    {
        Add(file);
        Add(name);
        Add(secretKey);
        Add(Format);
    }

    protected override async Task RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var (path, secrets) = (parsed.GetRequiredValue(file), secretKey.Of(parsed));
        var source = new SettingsSource(path, await ReadAsync(path, cancellationToken), parsed.GetValue(Format));
        var plain = parsed.GetValue(name) is { } chosen
            ? TextFormat.Utf8.GetBytes(secrets.Decrypt(chosen, ValueOf(chosen, source)))
            : source.Replace(source.Settings.Where(each => SecretValue.IsMarked(each.Value)).DistinctBy(each => each.Source)
                .ToDictionary(each => each.Source, each => secrets.Decrypt(each.Path, each.Value)));
        await StandardStreams.Output.WriteAsync(plain, cancellationToken);
    }

    // Names such as http_proxy and HTTP_PROXY can both occur, so the exact spelling comes first.
    private static string ValueOf(string name, SettingsSource source) => source.Settings
        .Where(each => Normalize(each.Path).Equals(Normalize(name), StringComparison.OrdinalIgnoreCase))
        .OrderBy(each => each.Path != name)
        .Select(each => each.Value)
        .FirstOrDefault() ?? throw Usage($"The file has no setting {SettingNames.Quote(name)}.");
}
