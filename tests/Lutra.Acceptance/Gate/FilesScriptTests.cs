using System.Text.RegularExpressions;

namespace Lutra.Acceptance.Gate;

public sealed class FilesScriptTests
{
    [Theory]
    [InlineData(1, 0, "Only 1 lines")]
    [InlineData(2, 0, "^$")]
    [InlineData(3, 1, "^3 lines .* at most 2")]
    public async Task The_number_of_lines_over_140_columns_may_not_rise(int wideLines, int exitCode, string message)
    {
        using var checkout = new FakeCheckout("build/files");
        var script = checkout.PathOf("build/files");
        checkout.Write("build/files", Regex.Replace(File.ReadAllText(script), @"wide_lines_max=\d+", "wide_lines_max=2"));
        checkout.Write("tests/mutants/01.patch", "--- /dev/null\n+++ b/New.cs\n@@ -0,0 +1 @@\n+\n");
        checkout.Write("Fits.cs", $"{new string('ü', 140)}\n");
        checkout.Write("Wide.cs", string.Concat(Enumerable.Repeat($"{new string('x', 141)}\n", wideLines)));
        checkout.Git("add", "--all");

        var run = await checkout.RunAsync("bash", "build/files");
        Assert.Matches(message, run.Output);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Theory]
    [InlineData("Long.cs", 500, 0)]
    [InlineData("Long.cs", 501, 1)]
    [InlineData("src/Lutra.Raft/Long.cs", 401, 1)]
    public async Task Comments_do_not_count_toward_the_length_of_a_file(string file, int codeLines, int exitCode)
    {
        using var checkout = new FakeCheckout("build/files");
        checkout.Write("tests/mutants/01.patch", "--- /dev/null\n+++ b/New.cs\n@@ -0,0 +1 @@\n+\n");
        checkout.Write(file, string.Concat(Enumerable.Repeat("    /// What.\n// Why.\nint field; // How.\n", codeLines)));
        checkout.Git("add", "--all");
        Assert.Equal(exitCode, (await checkout.RunAsync("build/files")).ExitCode);
    }
}
