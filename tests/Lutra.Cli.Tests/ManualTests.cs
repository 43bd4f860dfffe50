using System.Text.RegularExpressions;
using Lutra.Cli.Client;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests;

/// <summary>Compares README.md and docs with the program: options, commands, examples and code paths.</summary>
public sealed partial class ManualTests
{
    private static readonly string root = Repository.Root();

    private static readonly (string Path, string Text)[] pages =
    [
        .. new[] { "README.md", "CHANGELOG.md", "CONTRIBUTING.md" }.Select(name => Path.Combine(root, name))
            .Concat(Directory.EnumerateFiles(Path.Combine(root, "docs"), "*.md", SearchOption.AllDirectories))
            .Where(path => Path.GetFileName(path) != "command-reference.md") // HelpTests checks its examples.
            .Select(path => (path, File.ReadAllText(path))),
    ];

    [Fact]
    public void The_command_reference_matches_the_program()
    {
        var path = Path.Combine(root, "docs/reference/command-reference.md");
        var expected = CommandReference.Render(CommandLine.Root());
        if (Environment.GetEnvironmentVariable("LUTRA_REWRITE") == "1")
            File.WriteAllText(path, expected);
        Assert.True(File.ReadAllText(path) == expected, $"{path} is out of date. Write it with: {CommandReference.RewriteCommand}");
    }

    [Fact]
    public void Every_command_and_every_option_of_a_node_is_in_the_reference()
    {
        var page = CommandReference.Render(CommandLine.Root());
        var serve = page.Split("\n## ").Single(section => section.StartsWith("lutra serve\n", StringComparison.Ordinal));
        Assert.All(OptionTable.All, option => Assert.Matches($@"\| `{option.Flag}[ ,`]", serve));
        Assert.All(
            CommandLine.Root().Subcommands.Where(command => !command.Hidden),
            command => Assert.Contains($"\n## lutra {command.Name}\n", page, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_command_line_is_valid()
    {
        var lines = pages.SelectMany(page => CommandExample().Matches(Continuation().Replace(page.Text, ""))).Select(found => found.Groups[1].Value).ToArray();
        Assert.True(lines.Length > 30, $"Only {lines.Length} examples were found.");
        foreach (var line in lines)
        {
            AssertHasNoBareRemark(line);

            // The comment or pipe after the command is not part of it.
            var words = WordSplitter.Split(line.Split(" #")[0].Split(" |")[0].Split(" < ")[0].Split(" >")[0].TrimEnd(')'));
            if (words[0] == "etcd")
                continue;
            var errors = CommandLine.Root().Parse(EmptyOptionValues.Split([.. words])).Errors;
            Assert.True(errors.Count == 0, $"lutra {line}: {string.Join(", ", errors)}");
        }
    }

    [Fact]
    public void The_commands_of_the_readme_have_no_comments_because_zsh_takes_them_for_arguments() =>
        Assert.DoesNotMatch(@"(?m)^    [.a-z].*(  | #)", Page("../README.md"));

    [Fact]
    public void Every_code_path_exists()
    {
        var inArchitecture = ArchitecturePath().Matches(Page("design/architecture.md")).Select(found => $"src/Lutra.{found.Groups[1].Value}").ToArray();
        Assert.True(inArchitecture.Length > 40, $"Only {inArchitecture.Length} paths were found.");
        foreach (var path in pages.SelectMany(page => CodePath().Matches(page.Text)).Select(found => found.Groups[1].Value).Concat(inArchitecture).Select(path => Path.Combine(root, path)))
            Assert.True(Directory.Exists(path) || File.Exists(path) || File.Exists($"{path}.cs"), $"There is no {path}.");
    }

    /// <summary>Without a #, the words of a remark after a command would become its arguments, and might even be valid ones.</summary>
    internal static void AssertHasNoBareRemark(string line) => Assert.DoesNotMatch(@"^[^#']*[^\s#]  +[^\s#]", line);

    private static string Page(string name) => pages.Single(page => page.Path == Path.GetFullPath($"docs/{name}", root)).Text;

    [GeneratedRegex(@"\\\n +")]
    internal static partial Regex Continuation();

    [GeneratedRegex(@"^(?: *|\$ )(?:[A-Z_]+=\S+ |source <\()?(?:\./)?lutra (.+)$", RegexOptions.Multiline)]
    private static partial Regex CommandExample();

    [GeneratedRegex("`([A-Z][A-Za-z]+/[A-Za-z/]+)`")]
    private static partial Regex ArchitecturePath();

    [GeneratedRegex("`((?:src|tests|bench|samples|scripts|build|dashboards)/[A-Za-z0-9./-]+)`")]
    private static partial Regex CodePath();
}
