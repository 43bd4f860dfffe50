using System.CommandLine;
using System.Text.RegularExpressions;
using Lutra.Cli.Commands.Help;

namespace Lutra.Cli.Tests;

/// <summary>Renders docs/reference/command-reference.md from the commands, options and help topics of the program.</summary>
internal static partial class CommandReference
{
    public const string RewriteCommand = "LUTRA_REWRITE=1 dotnet test tests/Lutra.Cli.Tests --filter The_command_reference";

    public static string Render(RootCommand root)
    {
        Command[] commands = [.. Below(root).OrderBy(CommandPage.PathOf, StringComparer.Ordinal)];
        string[] common = [.. commands.SelectMany(OptionsOf).CountBy(Row)
            .Where(row => row.Value > commands.Length / 3).Select(row => row.Key)];
        string[] blocks =
        [
            "# Command reference",
            $"<!-- Written by {RewriteCommand} -->",
            "This page has the same content as `lutra COMMAND --help`. The guides explain the [common tasks](../using/keys.md), and\n"
                + "[how a node is configured](../operating/deploy.md#configuring-a-node-by-hand).",
            Table("command", commands.Where(root.Subcommands.Contains).Select(Row)),
            "## Common options",
            "The commands that connect to a cluster have these options, which their own sections leave out. Some of them lack\n"
                + "`--transport`, because they need a particular protocol.",
            Table("option", common),
            .. commands.SelectMany(command => Section(command, common)),
        ];
        return string.Join("\n\n", blocks.Where(block => block.Length > 0)) + "\n";
    }

    private static IEnumerable<string> Section(Command command, string[] common)
    {
        var path = CommandPage.PathOf(command);
        var topic = HelpTopics.Of(path);
        var connects = OptionsOf(command).Any(option => option.Name == "--endpoints" && common.Contains(Row(option)));
        var own = OptionsOf(command).Where(option => !connects || !common.Contains(Row(option)));
        yield return $"{(path == command.Name ? "##" : "###")} lutra {path}";
        yield return $"`lutra {CommandPage.Form(command)}`";
        yield return Markdown(command.Description).TrimEnd('.') + ".";
        yield return Names("Aliases", command.Aliases);
        yield return Markdown(topic.Details);
        yield return Table("command", SubcommandsOf(command).Select(Row));
        var groups = OptionGroups.Of(command, own).ToArray();
        foreach (var (heading, options) in groups)
        {
            yield return groups.Length > 1 ? $"**{heading}**" : "";
            yield return Table("parameter", command.Arguments.Select(Row).Concat(options.Select(Row)));
        }

        yield return string.Join('\n', topic.Examples.Select(example => $"    {example}"));
        if (topic.ExitCodes.Length > 0)
            yield return $"Exit codes: {Markdown(topic.ExitCodes)}";
    }

    private static IEnumerable<Command> Below(Command command) => SubcommandsOf(command).SelectMany(each => Below(each).Prepend(each));

    private static IEnumerable<Command> SubcommandsOf(Command command) => command.Subcommands.Where(each => !each.Hidden);

    private static IEnumerable<Option> OptionsOf(Command command) => command.Options.Where(option => !option.Hidden);

    private static string Row(Command command) =>
        Row($"[`{command.Name}`](#lutra-{CommandPage.PathOf(command).Replace(' ', '-')})", command.Description);

    private static string Row(Argument argument) => Row($"`{CommandPage.Name(argument)}`", CommandPage.Text(argument));

    private static string Row(Option option) => Row($"`{CommandPage.Name(option)}`", CommandPage.Text(option));

    private static string Row(string name, string? description) => $"| {Cell(name)} | {Cell(Markdown(description))} |";

    private static string Cell(string text) => text.Replace("|", "\\|", StringComparison.Ordinal).ReplaceLineEndings("<br>");

    private static string Table(string heading, IEnumerable<string> rows) =>
        string.Join('\n', rows) is { Length: > 0 } body ? $"| {heading} | description |\n| --- | --- |\n{body}" : "";

    private static string Names(string label, IEnumerable<string> names) =>
        string.Join("`, `", names) is { Length: > 0 } list ? $"{label}: `{list}`." : "";

    private static string Markdown(string? text) => Flag().Replace(Markup().Replace(text ?? "", @"\$0"), "`$0`");

    [GeneratedRegex(@"[\\*<]|_(?=_)|(?<=_)_")]
    private static partial Regex Markup();

    [GeneratedRegex(@"(?<![\w`-])--[a-z][a-z0-9-]*")]
    private static partial Regex Flag();
}
