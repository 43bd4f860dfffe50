using System.CommandLine;
using Lutra.Cli.Commands.Help;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

public sealed class HelpTests
{
    private static readonly RootCommand Root = CommandLine.Root();

    public static TheoryData<string> Commands => [.. CommandTree.All().Where(one => !one.Command.Hidden && one.Path.Length > 0).Select(one => one.Path)];

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_help_page_fits_80_columns_and_has_all_options_and_examples(string path)
    {
        var command = path.Split(' ').Aggregate((Command)Root, (at, name) => at.Subcommands.First(each => each.Name == name || each.Aliases.Contains(name)));
        var page = CommandPage.Lines(command, 80).ToArray();
        Assert.All(page, line => Assert.True(line.Length <= 80, line));
        var text = string.Join('\n', page);
        Assert.All(command.Options.Where(option => !option.Hidden && option is not System.CommandLine.Help.HelpOption), option => Assert.Contains($"  {option.Name}", text, StringComparison.Ordinal));
        Assert.All(command.Arguments, argument => Assert.Contains(argument.HelpName ?? argument.Name, text, StringComparison.Ordinal));
        Assert.True(HelpTopics.Of(CommandPage.PathOf(command)).Examples.Count > 0, $"HelpTopics has no example of: lutra {path}");
    }

    [Theory]
    [InlineData("--id", "Usual options:")]
    [InlineData("--config", "Usual options:")]
    [InlineData("--auto-membership", "Cluster:")]
    [InlineData("--listen-metrics", "Addresses:")]
    [InlineData("--quota", "Storage and history:")]
    [InlineData("--peer-key-file", "TLS between nodes:")]
    [InlineData("--access-log", "Logging:")]
    [InlineData("--initial-root-password", "Authentication:")]
    public void The_options_of_serve_are_grouped_with_the_usual_ones_first(string option, string heading)
    {
        var page = CommandPage.Lines(Root.Subcommands.First(each => each.Name == "serve"), 80).ToList();
        var at = page.FindIndex(line => line.Split(' ', ',') is ["", "", var name, ..] && name == option);
        Assert.Equal(heading, page[..at].Last(line => line is [not ' ', ..]));
        Assert.StartsWith("  --id", page.First(line => line.StartsWith("  --", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Every_example_is_a_valid_command_line(string path)
    {
        foreach (var example in HelpTopics.Of(path).Examples.Where(example => example.StartsWith("lutra ", StringComparison.Ordinal) && !example.EndsWith('\\')))
        {
            // Up to a comment, a pipe or a redirection.
            var line = example.Split(" #")[0].Split(" | ")[0].Split(" < ")[0].Split(" > ")[0];
            var parsed = Root.Parse([.. Lutra.Cli.Client.WordSplitter.Split(line)[1..]]);
            Assert.True(parsed.Errors.Count == 0, $"{example}: {string.Join(", ", parsed.Errors)}");
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void No_example_is_followed_by_a_remark_that_a_shell_would_take_for_arguments(string path) =>
        Assert.All(HelpTopics.Of(path).Examples, ManualTests.AssertHasNoBareRemark);

    [Theory]
    [InlineData("put", "--help")]
    [InlineData("member", "add", "-h")]
    [InlineData("help", "snapshot", "save")]
    [InlineData("--help")]
    public void Help_needs_no_arguments(params string[] line) =>
        Assert.Empty(Root.Parse(line[0] == "help" ? [.. line[1..], "--help"] : line).Errors);

    [Fact]
    public void The_root_help_page_lists_every_command()
    {
        var page = RootPage.Lines(Root, 80).ToArray();
        Assert.All(page, line => Assert.True(line.Length <= 80, line));
        Assert.All(Root.Subcommands.Where(command => !command.Hidden), command => Assert.Contains(page, line => line.StartsWith($"  {command.Name} ", StringComparison.Ordinal)));
    }
}
