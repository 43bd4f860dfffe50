using System.Diagnostics;

namespace Lutra.Extensions.Tests.Samples;

internal static class NativeSample
{
    /// <summary>Publishes a sample with Native AOT, fails on any warning, and returns the program.</summary>
    public static async Task<string> PublishAsync(string name, string folder)
    {
        Tools.Require("gcc");
        var project = $"{Repository.Root()}/samples/{name}";
        string[] publish = ["publish", project, $"-p:Native{name}=true", "--disable-build-servers", $"--output={folder}/out"];
        using var build = Process.Start(new ProcessStartInfo("dotnet", publish) { RedirectStandardOutput = true })!;
        var output = await build.StandardOutput.ReadToEndAsync();
        await build.WaitForExitAsync();
        Assert.True(build.ExitCode == 0 && !output.Contains("warning", StringComparison.Ordinal), output);
        return $"{folder}/out/{name}";
    }
}
