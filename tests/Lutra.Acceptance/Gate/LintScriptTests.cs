namespace Lutra.Acceptance.Gate;

/// <summary>The logic of <c>build/lint</c>, with fake linters, in a repository without any history.</summary>
public sealed class LintScriptTests : IDisposable
{
    private readonly FakeCheckout checkout = new("build/lint");

    public LintScriptTests()
    {
        checkout.Write("build/linters/exempt", "old.sh\n");
        checkout.Write(".gitattributes", "generated.sh linguist-generated\n");
        foreach (var script in (string[])["old.sh", "generated.sh", "tests/old.sh", "tool"])
            checkout.Write(script, "#!/bin/sh\n");
        checkout.Write("page.md", "An example:\n#!/bin/sh\n");
    }

    public void Dispose() => checkout.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_linter_gets_only_new_files_and_decides_the_result(int exitCode)
    {
        checkout.Fake("bin/shellcheck", $"exit {exitCode}");
        Assert.Equal(exitCode, (await checkout.RunAsync("build/lint")).ExitCode);
        Assert.Equal(["build/lint", "tests/old.sh", "tool"], Assert.Single(checkout.Calls).Split(' ')[1..].Where(word => word[0] != '-'));
    }

    [Fact]
    public async Task A_missing_linter_is_skipped_unless_tools_are_required_and_hides_no_finding()
    {
        checkout.Write("new.py", "");
        checkout.Fake("bin/shellcheck");
        Assert.Equal(77, (await checkout.RunAsync("build/lint")).ExitCode);
        Assert.Equal(1, (await checkout.RunAsync("LUTRA_REQUIRE_TOOLS=1", "build/lint")).ExitCode);
        checkout.Fake("bin/shellcheck", "exit 1");
        Assert.Equal(1, (await checkout.RunAsync("build/lint")).ExitCode);
    }
}
