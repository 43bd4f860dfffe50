using System.CommandLine;

namespace Lutra.Cli.Input;

/// <summary>Looks up names and aliases in the tree of commands.</summary>
internal static class CommandNames
{
    public static Command? FindCommand(this Command group, string name) =>
        group.Subcommands.FirstOrDefault(each => each.Name == name || each.Aliases.Contains(name));

    public static Option? FindOption(this Command command, string name) =>
        command.Options.FirstOrDefault(each => each.Name == name || each.Aliases.Contains(name));

    public static IEnumerable<Command> Descendants(this Command group) =>
        group.Subcommands.Where(each => !each.Hidden).SelectMany(each => each.Descendants().Prepend(each));

    /// <summary>The command that the first words name, and how many those are.</summary>
    public static (Command Command, int Length) Descend(this Command command, string[] words, int length = 0) =>
        length < words.Length && command.FindCommand(words[length]) is { } inner ? inner.Descend(words, length + 1) : (command, length);
}
