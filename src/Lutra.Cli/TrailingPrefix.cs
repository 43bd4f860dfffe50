using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli;

/// <summary>Accepts etcdctl's order: <c>get app/ --prefix</c> means <c>get --prefix app/</c>.</summary>
internal static class TrailingPrefix
{
    private const string Name = "--prefix";

    public static string[] Move(string[] args, Func<string[], ParseResult> parse)
    {
        // Without a key, watch would take the first word of its command for one.
        if (args[0] == "watch" && args.TakeWhile(word => word != "--").Contains("--all"))
            return ["watch", "", .. args[1..]];

        // The --prefix of watch is a switch, which the parser does not let have a prefix after "=".
        var joined = Array.FindIndex(args, word => word == "--" || word.StartsWith(Name + "=", StringComparison.Ordinal));
        if (args[0] == "watch" && joined > 0 && args[joined].Split('=', 2) is [_, [_, ..] value] && !bool.TryParse(value, out _))
            return [.. args[..joined], Name, value, .. args[(joined + 1)..]];

        var at = Array.FindIndex(args, word => word is Name or "--");
        if (at < 0 || args[at..] is not ([Name] or [Name, ['-', ..], ..]))
            return args;
        string[] others = [.. args[..at], .. args[(at + 1)..]];
        var without = parse(others);
        var takesValue = without.CommandResult.Command.Options.Any(option => option.Name == Name && option.ValueType == typeof(string));
        if (!takesValue || KeyOf(without) is not { } key)
            return args;

        // An unknown option after --prefix is the fault to report, and not a prefix beside the key.
        if (!UnknownOptions.IsOption(key) && UnknownOptions.Find(without) is not null)
            return others;

        // The same word may also be the value of an option.
        return Enumerable.Range(0, others.Length).Where(index => others[index] == key)
            .Select(string[] (index) => [.. others[..index], Name, .. others[index..]])
            .FirstOrDefault(moved => parse(moved) is { Errors.Count: 0 } parsed && KeyOf(parsed) is null, args);
    }

    private static string? KeyOf(ParseResult parsed) =>
        parsed.CommandResult.Command.Arguments.FirstOrDefault(argument => argument.Name is "key" or "prefix") is { } key
        && parsed.GetResult(key)?.Tokens is [var word] ? word.Value : null;
}
