using System.Diagnostics;

namespace Lutra.Extensions.Tests.Samples;

internal static class NativeSample
{
    // The samples share the libraries' build directories, which two builds must not write at once.
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>Publishes a sample with Native AOT, fails on any warning, and returns the program.</summary>
    public static async Task<string> PublishAsync(string name, string folder)
    {
        Tools.Require("gcc");
        var project = $"{Repository.Root()}/samples/{name}";

        // The native compiler gives the warnings that matter here, so the analyzers need not run again.
        string[] publish =
            ["publish", project, $"-p:Native{name}=true", "-p:RunAnalyzers=false", "-nodeReuse:false", $"--output={folder}/out"];
        var start = new ProcessStartInfo("dotnet", publish) { RedirectStandardOutput = true, RedirectStandardError = true };

        // MSBuild cannot run a command, such as the search for the linker, if the temporary directory has a space in its name.
        start.Environment.Remove("TMPDIR");
        await Turn.WaitAsync();
        try
        {
            var build = await Process.RunAndCaptureTextAsync(start);
            var output = build.StandardOutput + build.StandardError;
            Assert.True(build.ExitStatus.ExitCode == 0 && !output.Contains("warning", StringComparison.Ordinal), output);
            return $"{folder}/out/{name}";
        }
        finally
        {
            Turn.Release();
        }
    }
}
