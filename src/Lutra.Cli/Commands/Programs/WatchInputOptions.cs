using System.CommandLine;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Commands.Programs;

internal sealed record WatchInput(SecretKeyRing Secrets, bool IsTyped);

/// <summary>The options that shape the standard input of the command of <c>watch</c>.</summary>
internal sealed class WatchInputOptions
{
    private readonly Option<bool> typed = new("--typed") { Description = "Give the command JSON with booleans and numbers" };
    private readonly SecretKeyOption secretKey = new();

    public Option[] All => [typed, secretKey];

    public WatchInput Of(ParseResult parsed, bool isPrefix) => parsed.GetValue(typed) && !isPrefix
        ? throw new UsageException("--typed needs --prefix.")
        : new WatchInput(secretKey.Of(parsed), parsed.GetValue(typed));
}
