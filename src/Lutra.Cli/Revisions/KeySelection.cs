using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli.Revisions;

/// <summary>One key, a prefix, or all keys.</summary>
internal sealed class KeySelection
{
    private readonly Argument<string?> key = new("key") { Description = "Only this key [default: all keys]", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> prefix = new("--prefix") { Description = "Only keys with this prefix" };

    public void AddTo(Command command)
    {
        command.Add(key);
        command.Add(prefix);
    }

    public KeyRange Of(ParseResult parsed) => (parsed.GetValue(key), parsed.GetValue(prefix)) switch
    {
        (null, var start) => KeyRange.Prefix(TextFormat.ToBytes(start ?? "")),
        (var one, null) => KeyRange.Single(TextFormat.ToBytes(one)),
        _ => throw new LutraException(LutraError.InvalidArgument, "Specify either a key or --prefix, not both."),
    };
}
