using System.CommandLine;
using System.IO.Enumeration;
using Lutra.Abstractions.Text;
using Lutra.Cli.Input;
using Lutra.Cli.Output;
using Lutra.Settings.Documents;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Secrets;

internal sealed class SecretEncryptCommand : SecretFileCommand
{
    private readonly Argument<string?> file = new("file") { Description = FileDescription, Arity = ArgumentArity.ZeroOrOne };
    private readonly Argument<string[]> names = new("setting")
    {
        Description = "A setting or section of the file, such as Db/Password. Case is ignored, and * matches any text",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public SecretEncryptCommand()
        : base("encrypt", "Encrypts a value from standard input, or chosen values of a settings file")
    {
        Add(file);
        Add(names);
    }

    protected override async Task RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(names) is { Length: > 0 })
        {
            await EncryptFileAsync(parsed.GetValue(file)!, parsed, cancellationToken);
            return;
        }

        if (parsed.GetValue(file) is not null || parsed.GetValue(Format) is not null)
            throw Usage("Specify a file and the settings to encrypt. A single value is read from standard input, never from an argument.");
        var key = PublicKeyOf(parsed);
        var value = Console.IsInputRedirected ? ValueOf(await ReadAsync("-", cancellationToken)) : PasswordInput.Prompt("Secret: ");
        if (value.Length == 0 || SecretValue.IsMarked(value))
            throw Usage(value.Length == 0 ? "The secret is empty." : "This value is already encrypted.");
        Console.Out.WriteLine(SecretValue.Encrypt(value, key));
    }

    protected override IEnumerable<Setting> Choose(SettingsSource source, string keyId, ParseResult parsed)
    {
        var patterns = parsed.GetRequiredValue(names);
        if (patterns.FirstOrDefault(pattern => !source.Settings.Any(setting => Matches(pattern, setting))) is { } unknown)
            throw Usage($"The file has no setting {SettingNames.Quote(unknown)}. Nothing was encrypted.");
        foreach (var setting in source.Settings.Where(setting => patterns.Any(pattern => Matches(pattern, setting))))
        {
            if (source.MayBeMisread(setting) && !SecretValue.IsMarked(setting.Value))
            {
                throw SettingsDocument.Fault(
                    setting.Line,
                    $"{SettingNames.Quote(setting.Path)} begins with # or &, which starts a comment or an anchor, so it would stay "
                    + "readable. Write a password in quotes. Nothing was encrypted.");
            }

            if (WarningOf(setting, source) is { } warning)
                ErrorOutput.Note($"{SettingNames.Quote(setting.Path)} {warning}");
            if (setting.Value.Length == 0)
                continue;
            if (!SecretValue.IsMarked(setting.Value))
                yield return setting;
            else if (SecretValue.TryParse(setting.Value) is not { } secret)
                throw SettingsDocument.Fault(setting.Line, $"the secret {SettingNames.Quote(setting.Path)} is damaged.");
            else if (secret.KeyId != keyId)
                ErrorOutput.Note($"{SettingNames.Quote(setting.Path)} is encrypted for another key. See: lutra secret rotate --help");
        }
    }

    private static string? WarningOf(Setting setting, SettingsSource source)
    {
        if (source.IsEnvironment && setting.Value.Contains("${", StringComparison.Ordinal))
            return "is encrypted as it is written: ${NAME} is not expanded.";
        return setting.Value.Length == 0 ? "is empty, and is not encrypted." : null;
    }

    // The line break that echo adds is not part of a password, but the last one of a certificate is part of it.
    private static string ValueOf(byte[] input)
    {
        var text = TextInput.Decode(input, "standard input");
        var line = text.TrimEnd('\r', '\n');
        return line.Contains('\n', StringComparison.Ordinal) ? text : line;
    }

    private static bool Matches(string pattern, Setting setting) =>
        FileSystemName.MatchesSimpleExpression($"{Normalize(pattern).TrimEnd(':')}:*", $"{Normalize(setting.Path)}:");
}
