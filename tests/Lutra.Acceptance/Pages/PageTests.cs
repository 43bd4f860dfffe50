using Lutra.Acceptance.Packages;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Pages;

/// <summary>Runs the commands of the README and of every page in docs. The script <c>run-page</c> describes how.</summary>
public sealed class PageTests
{
    /// <summary>The commands that are not run here: those of a page that begin with the given text.</summary>
    private static readonly (string Page, string Start, string Reason)[] Exceptions =
    [
        ("docs/getting-started/tutorial.md", "", "TutorialTests runs them and compares their output."),
        ("docs/using/locks.md", "", "RecipeTests runs them with the programs of the page."),
        ("docs/using/consul.md", "consul ", "It needs Consul. The reader has a file in the format of its export."),
        ("docs/getting-started/install.md", "", "They change the machine. See tests/hosts, and the tests in Packages."),
        ("docs/etcd/containers.md", "", "They need Docker or a kubelet. tests/hosts runs them."),
        ("docs/etcd/kubernetes.md", "kube-apiserver ", "It needs nine nodes and a control plane. No test runs it."),
        ("docs/operating/two-sites.md", "lutra serve --id=3 --peer-addr", "ThirdVoterTests runs it beside embedded nodes."),
        ("docs/operating/members.md", "lutra serve --id=1 --addr", "The page about two sites runs the same command."),
        ("docs/operating/kubernetes.md", "", "They need Kubernetes. The tests in Deployments run most of them."),
        ("docs/operating/upgrading.md", "systemctl ", "It needs systemd. tests/hosts runs it."),
        ("docs/design/testing.md", "", "They run the tests."),
        ("docs/formats.md", "", "Its blocks are layouts, not commands."),
        ("docs/reference/command-reference.md", "", "Its examples are not a procedure. HelpTests parses them."),
        ("docs/reference/performance.md", "", "Benchmarks need an idle machine."),
        ("README.md", "dotnet test", "It runs the tests."),
    ];

    private static readonly string Root = Repository.Root();

    public static TheoryData<string> PagesWithCommands() => new(
        Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Root, path).Replace('\\', '/'))
            .Append("README.md")
            .Where(page => page != ClusterLifeTests.Page && CommandsToRun(page).Any()));

    [Theory]
    [FullTier]
    [MemberData(nameof(PagesWithCommands))]
    public Task The_commands_of_a_page_succeed(string page) => RunAsync(page);

    /// <param name="variables">Each as NAME=VALUE.</param>
    internal static async Task RunAsync(string page, params string[] variables)
    {
        foreach (var tool in (string[])["ip", "curl", "jq", "openssl", "script", "etcd", "etcdctl"])
            Tools.Require(tool);
        if (Runs(page, "aws "))
        {
            Tools.Require("aws");
            Tools.Require("minio");
        }

        if (page == "docs/using/rollouts.md")
            Array.ForEach(["gunicorn", "nginx"], tool => Tools.Require(tool));
        if (page == "docs/using/consul.md")
            Tools.Require("python3");
        if (Runs(page, "./pack ") || Runs(page, "dotnet add "))
            PackageFolder.Require();
        if (Tool.Run("unshare", "--net", "--pid", "--fork", "--mount-proc", "true") is { ExitCode: not 0 } refused)
            Tools.NotRun($"no namespaces can be made here: {refused.Output.Trim()}");
        using var folder = new ProcessFolder();

        await LutraProcess.SucceedAsync(
        [
            "env", .. variables,
            Path.Combine(Root, "tests/Lutra.Acceptance/Pages/run-page"), folder.Path, $"'{string.Join("' '", LutraProcess.Program)}'",
            page, .. CommandsToRun(page),
        ]);
    }

    [Fact]
    public void Every_exception_applies_to_a_command() => Assert.All(
        Exceptions, each => Assert.Contains(Commands(each.Page), command => command.StartsWith(each.Start, StringComparison.Ordinal)));

    [Theory]
    [InlineData("Text\n\n    a \\\n        b\n    c   # a remark\n", "a b|c   # a remark")]
    [InlineData("1. Text\n\n       for n in 1; do\n         a\n       done\n", "for n in 1; do\n         a\n       done")]
    [InlineData("```sh\na\n```\nText\n```text\n$ b\noutput\nlutra c\n```\n", "a|b|lutra c")]
    [InlineData("```csharp\n\n    code\n```\n", "")]
    public void Commands_are_found_in_every_kind_of_block(string page, string expected) =>
        Assert.Equal(expected, string.Join('|', PageCommands.Parse(page)));

    private static bool Runs(string page, string start) =>
        CommandsToRun(page).Any(command => command.StartsWith(start, StringComparison.Ordinal));

    private static IEnumerable<string> Commands(string page) => PageCommands.Parse(File.ReadAllText(Path.Combine(Root, page)));

    private static IEnumerable<string> CommandsToRun(string page) => Commands(page)
        .Where(command => !Exceptions.Any(each => each.Page == page && command.StartsWith(each.Start, StringComparison.Ordinal)));
}
