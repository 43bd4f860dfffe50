using Lutra.Acceptance.Gate;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Platforms;

/// <summary>The scripts of a checkout on other systems, with a fake <c>dotnet</c>.</summary>
public sealed class CheckoutTests
{
    [Theory]
    [InlineData("pack", false)]
    [InlineData("src/Lutra.Cli/Program.cs", false)]
    [InlineData("lutra.cmd", true)]
    public void Line_ends_do_not_depend_on_autocrlf(string file, bool hasCarriageReturns)
    {
        Tools.Require("git");
        var (exitCode, text) = Tool.Run("git", "-C", Repository.Root(), "-c", "core.autocrlf=true", "cat-file", "--filters", $":{file}");
        Assert.Equal((0, hasCarriageReturns), (exitCode, text.Contains('\r', StringComparison.Ordinal)));
    }

    [Fact]
    public async Task On_macOS_the_tool_is_managed_code()
    {
        using var checkout = new FakeCheckout("pack");
        checkout.Write("src/Lutra.Cli/obj/project.assets.json", "");
        checkout.Fake("bin/dotnet", """[[ $1 != msbuild ]] || echo 1.0.0""");
        checkout.Fake("bin/clang");
        checkout.Fake("bin/npm");
        checkout.Fake("bin/node", ": >$2");
        checkout.Fake("bin/cmp", "exit 1");
        checkout.Fake("bin/getconf", "exit 64");
        checkout.Fake("bin/ls");
        checkout.Fake("bin/find", "echo ./lutra.1.0.0.nupkg");
        checkout.Fake("bin/shasum");
        File.Delete(checkout.PathOf("bin/sha256sum"));

        Assert.Equal((0, ""), await checkout.RunAsync("./pack", "--strict", "artifacts", "tool"));
        var pack = Assert.Single(checkout.Calls, call => call.StartsWith("dotnet pack ", StringComparison.Ordinal));
        Assert.DoesNotMatch("--runtime|Native", pack);
        Assert.Contains("-p:CodeMirror=true", pack, StringComparison.Ordinal);
        Assert.Contains("shasum -a 256 lutra.1.0.0.nupkg", checkout.Calls);
    }

    [Fact]
    [FullTier]
    public async Task The_Windows_launcher_builds_only_after_a_change_or_a_failure()
    {
        Tools.Require("pwsh");
        using var checkout = new FakeCheckout("build/build-if-stale.ps1");
        string[] files = ["Directory.Build.props", "Directory.Packages.props", "global.json", "src/Lutra.Cli/Program.cs"];
        foreach (var file in (string[])[.. files, "src/Lutra.Cli/obj/other", "src/Lutra.Cli/bin/Release/net11.0/lutra.dll"])
            checkout.Write(file, "");
        checkout.Fake("bin/dotnet");
        Assert.Equal((0, 1), await LaunchAsync());
        Assert.Equal((0, 0), await LaunchAsync());

        checkout.Write("src/Lutra.Cli/obj/other", "output");
        Assert.Equal((0, 0), await LaunchAsync());

        checkout.Write("src/Lutra.Cli/Program.cs", "changed");
        checkout.Fake("bin/dotnet", "exit 1");
        Assert.Equal((1, 1), await LaunchAsync());
        checkout.Fake("bin/dotnet");
        Assert.Equal((0, 1), await LaunchAsync());

        async Task<(int ExitCode, int Builds)> LaunchAsync()
        {
            var (exitCode, _) = await checkout.RunAsync(
                $"HOME={checkout.PathOf("tmp")}", "POWERSHELL_TELEMETRY_OPTOUT=1",
                Tools.Find("pwsh")!, "-File", "build/build-if-stale.ps1");
            return (exitCode, checkout.Calls.Length);
        }
    }
}
