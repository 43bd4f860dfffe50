using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Browser;

public sealed class ScriptTests
{
    [Fact]
    public void The_unit_tests_of_the_scripts_pass()
    {
        Tools.Require("node");
        var files = Directory.GetFiles(Path.Combine(Repository.Root(), "tests/console"), "*.test.mjs");
        Assert.NotEmpty(files);
        var (exitCode, output) = Tool.Run("node", ["--test", .. files]);
        Assert.True(exitCode == 0, output);
    }
}
