using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli.Client;

/// <summary>The options that select a range of keys.</summary>
internal sealed class RangeOptions
{
    private readonly Option<string?> prefix = new("--prefix") { Description = "All keys with this prefix" };
    private readonly Option<string?> from = new("--from") { Description = "The start of the key range (inclusive)" };
    private readonly Option<string?> to = new("--to") { Description = "The end of the key range (exclusive)" };

    public void AddTo(Command command)
    {
        command.Add(prefix);
        command.Add(from);
        command.Add(to);
    }

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(prefix) is not null || parsed.GetValue(from) is not null || parsed.GetValue(to) is not null;

    /// <summary>Returns all keys if no option was given.</summary>
    /// <param name="argument">A prefix that was given without its option.</param>
    public KeyRange Of(ParseResult parsed, string? argument = null)
    {
        if (argument is not null && IsGiven(parsed))
            throw new LutraException(LutraError.InvalidArgument, "Specify either a prefix, or --prefix, --from or --to.");
        var first = parsed.GetValue(from);
        var last = parsed.GetValue(to);
        if ((argument ?? parsed.GetValue(prefix)) is not { } start)
            return new KeyRange(TextFormat.ToBytes(first ?? ""), TextFormat.ToBytes(last ?? ""));
        if (first is not null || last is not null)
            throw new LutraException(LutraError.InvalidArgument, "--prefix cannot be combined with --from or --to.");
        return KeyRange.Prefix(TextFormat.ToBytes(start));
    }
}
