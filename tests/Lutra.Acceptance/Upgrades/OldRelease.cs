using System.Diagnostics;
using System.Formats.Tar;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Upgrades;

/// <summary>
/// The previous release, built from the history of this repository and kept beside the tests. Without the history its tests are skipped.
/// </summary>
internal static class OldRelease
{
    public const string Version = "0.10.0", Commit = "d4cfa03e";

    private static readonly Lazy<Task> build = new(BuildAsync);
    private static readonly Lazy<Task<string>> samples = new(AddCurrentLibrariesAsync);

    private static string Built => Path.Combine(AppContext.BaseDirectory, $"release-{Version}");

    /// <summary>The command of its program. A variable such as LUTRA_PROGRAM_0_10_0 names a binary to use instead of building one.</summary>
    public static async Task<string[]> ProgramAsync()
    {
        if (Environment.GetEnvironmentVariable($"LUTRA_PROGRAM_{Version.Replace('.', '_')}") is { Length: > 0 } program)
            return [program];

        await build.Value;
        return ["dotnet", Path.Combine(Built, "lutra.dll")];
    }

    /// <summary>A directory with its compiled samples beside the current libraries.</summary>
    public static Task<string> SamplesOnCurrentLibrariesAsync() => samples.Value;

    private static async Task<string> AddCurrentLibrariesAsync()
    {
        await build.Value;
        var directory = Path.Combine(Built, "samples");
        foreach (var library in Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll"))
        {
            // Programs have a runtime configuration.
            if (!File.Exists(Path.ChangeExtension(library, ".runtimeconfig.json")))
                File.Copy(library, Path.Combine(directory, Path.GetFileName(library)), overwrite: true);
        }

        return directory;
    }

    private static async Task BuildAsync()
    {
        if (Directory.Exists(Built))
            return;

        var work = Directory.CreateTempSubdirectory("lutra-release-").FullName;
        try
        {
            // A shallow clone or an archive has no history.
            var archive = Path.Combine(work, "source.tar");
            if (await RunAsync("git", "-C", Repository.Root(), "archive", $"--output={archive}", Commit) is { } missing)
                Tools.NotRun($"the history of the repository has no commit {Commit} ({missing.Trim()})");

            var source = Directory.CreateDirectory(Path.Combine(work, "source")).FullName;
            await TarFile.ExtractToDirectoryAsync(archive, source, overwriteFiles: false);
            string[] projects = ["src/Lutra.Cli/Lutra.Cli.csproj", .. SampleNames().Select(name => $"samples/{name}/{name}.csproj")];
            var solution = Path.Combine(source, "Release.slnx");
            await File.WriteAllTextAsync(solution, $"<Solution>{string.Concat(projects.Select(project => $"<Project Path=\"{project}\" />"))}</Solution>");

            // It was written for .NET 10, and is built and run with the version that this machine has.
            File.Delete(Path.Combine(source, "global.json"));
            string[] properties = ["-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major"];
            if (await RunAsync("dotnet", ["build", solution, "--nologo", "-c", "Release", .. properties]) is { } failure)
                Assert.Fail($"Release {Version} cannot be built: {failure}");
            FolderCopy.Make(OutputOf("src/Lutra.Cli"), Built + ".part");
            CopySamples(Path.Combine(Built + ".part", "samples"));
            Directory.Move(Built + ".part", Built);
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }

        IEnumerable<string> SampleNames() =>
            new DirectoryInfo(Path.Combine(work, "source", "samples")).GetDirectories()
                .Where(sample => sample.GetFiles("*.csproj").Length > 0).Select(sample => sample.Name);

        string OutputOf(string project) => Path.Combine(work, "source", project, "bin", "Release", "net10.0");

        // Without dependency lists (deps.json) a program uses the libraries in its folder.
        void CopySamples(string to)
        {
            Directory.CreateDirectory(to);
            foreach (var name in SampleNames())
            {
                foreach (var file in new[] { $"{name}.dll", $"{name}.runtimeconfig.json" })
                    File.Copy(Path.Combine(OutputOf($"samples/{name}"), file), Path.Combine(to, file), overwrite: true);
            }
        }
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
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? null : output + await errors;
    }
}
