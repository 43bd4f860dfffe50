using System.Text.RegularExpressions;

namespace Lutra.Cli.Tests.Harness;

public sealed class TestEnvironmentTests
{
    [Fact]
    [CheckTier]
    public async Task The_smoke_test_passes_in_a_shell_with_a_proxy_and_settings()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs env.");
        var output = await LutraProcess.SucceedAsync(
            "env", $"http_proxy=http://127.0.0.1:{LoopbackPorts.Next()}", "no_proxy=", "NO_PROXY=", "LUTRA_CACERT=missing.pem",
            "LUTRA_MEMORY_LIMIT=much", "dotnet", typeof(SmokeTests).Assembly.Location, "-noColor", "-class", typeof(SmokeTests).FullName!);
        Assert.Contains("Total: 1,", output, StringComparison.Ordinal);
    }

    [Fact]
    public void No_setting_of_the_tests_is_cleared()
    {
        // A file that also sets variables reads them only to restore them.
        var read = Directory.EnumerateFiles(Path.Combine(Repository.Root(), "tests"), "*.cs", SearchOption.AllDirectories)
            .Select(File.ReadAllText)
            .Where(source => !source.Contains("SetEnvironmentVariable", StringComparison.Ordinal))
            .SelectMany(source => Regex.Matches(source, @"(?:GetEnvironmentVariable|Amount\.Of)\(""(LUTRA_\w+)"))
            .Select(match => match.Groups[1].Value)
            .ToHashSet();
        Assert.Contains("LUTRA_KILLS", read);
        Assert.DoesNotContain(read, TestEnvironment.IsCleared);
    }
}
