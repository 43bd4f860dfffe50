using System.CommandLine;
using Lutra.Cli.Input;

namespace Lutra.Cli;

/// <summary>Lets options stand before the command: <c>lutra --server URL put a b</c> means <c>lutra put --server URL a b</c>.</summary>
internal static class LeadingOptions
{
    public static string[] Move(string[] args, Command root)
    {
        var end = 0;
        while (end < args.Length - 1 && UnknownOptions.IsOption(args[end]) && root.FindOption(args[end]) is null)
            end += TakesNext(root, args[end], args[end + 1]) ? 2 : 1;
        if (end == 0)
            return args;

        // A mistyped command goes first as well, so that the error names it.
        var (command, behind) = root.Descend(args, end);
        if (command.Action is null && args[behind..] is [[not '-', ..], ..])
            behind++;
        return [.. args[end..behind], .. args[..end], .. args[behind..]];
    }

    private static bool TakesNext(Command root, string word, string next) =>
        root.Descendants().Select(each => each.FindOption(word)).OfType<Option>().FirstOrDefault() is { } known
            ? known.Arity.MinimumNumberOfValues > 0
            : !word.AsSpan().ContainsAny('=', ':') && !next.StartsWith('-') && root.FindCommand(next) is null;
}
