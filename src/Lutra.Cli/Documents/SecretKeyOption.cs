using System.CommandLine;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Documents;

/// <summary>Names files of private keys. No option or variable takes a key itself, because other programs would see it.</summary>
internal sealed class SecretKeyOption : Option<string[]>
{
    private const string Variable = "LUTRA_SECRET_KEY_FILE";

    public SecretKeyOption()
        : base("--secret-key-file")
    {
        Description = $"A file with private keys that decrypt secrets. May be repeated [{Variable}]";
        HelpName = "FILE";
    }

    public SecretKeyRing Of(ParseResult parsed) => new(FilesOf(parsed), Name);

    public bool HasFiles(ParseResult parsed) => FilesOf(parsed).Length > 0;

    private string[] FilesOf(ParseResult parsed) => parsed.GetValue(this) is { Length: > 0 } given ? given
        : Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path ? [path]
        : [];
}
