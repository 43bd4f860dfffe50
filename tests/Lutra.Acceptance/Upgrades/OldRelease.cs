using System.Diagnostics;
using System.Formats.Tar;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Upgrades;

/// <summary>
/// The previous release, built from the history of this repository and kept beside the tests. Without the history its tests are skipped.
/// </summary>
internal static class OldRelease
{
    public const string Version = "0.11.0", Commit = "4631c9fa";

    private static readonly Lazy<Task> build = new(BuildAsync);

    private static string Built => Path.Combine(AppContext.BaseDirectory, $"release-{Version}");

    /// <summary>The command of its program. A variable such as LUTRA_PROGRAM_0_11_0 names a binary to use in its place.</summary>
    public static async Task<string[]> ProgramAsync()
    {
        if (Environment.GetEnvironmentVariable($"LUTRA_PROGRAM_{Version.Replace('.', '_')}") is { Length: > 0 } program)
            return [program];

        await build.Value;
        return ["dotnet", Path.Combine(Built, "lutra.dll")];
    }

    /// <summary>Compiles the source of one of its samples against the current libraries, and returns the directory of the result.</summary>
    public static async Task<string> CompileSampleAsync(string name)
    {
        // Programs have a runtime configuration.
        var libraries = Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll")
            .Where(file => !File.Exists(Path.ChangeExtension(file, ".runtimeconfig.json")));
        using var source = await ExtractAsync($"samples/{name}");
        await File.WriteAllTextAsync(Path.Combine(source.Path, "Directory.Build.targets"), $"""
            <Project>
              <ItemGroup>
                <ProjectReference Remove="@(ProjectReference)" />
                <Reference Include="{string.Join(';', libraries)}" />
              </ItemGroup>
            </Project>
            """);
        var output = Path.Combine(AppContext.BaseDirectory, $"samples-{Version}", name);
        await CompileAsync(Path.Combine(source.Path, "samples", name), output);
        return output;
    }

    private static async Task BuildAsync()
    {
        if (Directory.Exists(Built))
            return;

        using var source = await ExtractAsync("src");
        await CompileAsync(Path.Combine(source.Path, "src", "Lutra.Cli"), Built + ".part");
        Directory.Move(Built + ".part", Built);
    }

    /// <summary>One folder of the release's source, with the settings of its build.</summary>
    private static async Task<ProcessFolder> ExtractAsync(string folder)
    {
        var source = new ProcessFolder();
        var archive = Path.Combine(source.Path, "source.tar");
        string[] paths = [folder, "build", "Directory.Build.props", "Directory.Packages.props"];

        // A shallow clone or an archive has no history.
        if (await RunAsync("git", ["-C", Repository.Root(), "archive", $"--output={archive}", Commit, .. paths]) is { } missing)
        {
            source.Dispose();
            Tools.NotRun($"the history of the repository has no commit {Commit} ({missing.Trim()})");
        }

        await TarFile.ExtractToDirectoryAsync(archive, source.Path, overwriteFiles: false);
        return source;
    }

    private static async Task CompileAsync(string project, string output)
    {
        string[] properties = ["-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "-p:GenerateDocumentationFile=false"];
        if (await RunAsync("dotnet", ["build", project, "--nologo", "-c", "Release", "--output", output, .. properties]) is { } failure)
            Assert.Fail($"{Path.GetFileName(project)} of release {Version} cannot be built: {failure}");
    }

    /// <returns>Null, or the output if it failed.</returns>
    private static async Task<string?> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        // The build must not inherit the settings of a surrounding "dotnet test", nor leave MSBuild nodes that keep the output open.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("MSBuild", StringComparison.OrdinalIgnoreCase)).ToArray())
            start.Environment.Remove(name);
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_TieredPGO"] = "0"; // The compiler ends before profiling it pays off.
        var ran = await Process.RunAndCaptureTextAsync(start);
        return ran.ExitStatus.ExitCode == 0 ? null : ran.StandardOutput + ran.StandardError;
    }
}
