using System.Diagnostics;
using System.Formats.Tar;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Upgrades;

/// <summary>An earlier release, built from the history of this repository and kept beside the tests. Without the history its tests are skipped.</summary>
internal sealed class OldRelease
{
    private static readonly OldRelease[] All =
    [
        new("0.1.0", "ab1f422"), new("0.2.0", "5ea42119"), new("0.3.0", "5d888044"), new("0.4.0", "0b3fb347"), new("0.5.0", "7b1ed823"),
        new("0.6.0", "b36470f5"), new("0.7.0", "9982148a"), new("0.8.0", "0c2fc094"), new("0.9.0", "d8dbfb8e"),
    ];

    private readonly string version;
    private readonly string commit;
    private readonly Lazy<Task> build;
    private readonly Lazy<Task<string>> samples;

    private OldRelease(string version, string commit)
    {
        this.version = version;
        this.commit = commit;
        build = new(BuildAsync);
        samples = new(AddCurrentLibrariesAsync);
    }

    public static string[] Versions => [.. All.Select(release => release.version)];

    public string Commit => commit;

    private string Built => Path.Combine(AppContext.BaseDirectory, $"release-{version}");

    public static OldRelease Of(string version) => All.Single(release => release.version == version);

    /// <summary>The command of its program. A variable such as LUTRA_PROGRAM_0_2_0 names a binary to use instead of building one.</summary>
    public async Task<string[]> ProgramAsync()
    {
        if (Environment.GetEnvironmentVariable($"LUTRA_PROGRAM_{version.Replace('.', '_')}") is { Length: > 0 } program)
            return [program];

        await build.Value;
        return ["dotnet", Path.Combine(Built, "lutra.dll")];
    }

    /// <summary>A directory with its compiled samples beside the current libraries.</summary>
    public Task<string> SamplesOnCurrentLibrariesAsync() => samples.Value;

    private async Task<string> AddCurrentLibrariesAsync()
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

    private async Task BuildAsync()
    {
        if (Directory.Exists(Built))
            return;

        var work = Directory.CreateTempSubdirectory("lutra-release-").FullName;
        try
        {
            // A shallow clone or an archive has no history.
            var archive = Path.Combine(work, "source.tar");
            if (await RunAsync("git", "-C", Repository.Root(), "archive", $"--output={archive}", commit) is { } missing)
                Tools.NotRun($"the history of the repository has no commit {commit} ({missing.Trim()})");

            var source = Directory.CreateDirectory(Path.Combine(work, "source")).FullName;
            await TarFile.ExtractToDirectoryAsync(archive, source, overwriteFiles: false);
            string[] projects = ["src/Lutra.Cli/Lutra.Cli.csproj", .. SampleNames().Select(name => $"samples/{name}/{name}.csproj")];
            var solution = Path.Combine(source, "Release.slnx");
            await File.WriteAllTextAsync(solution, $"<Solution>{string.Concat(projects.Select(project => $"<Project Path=\"{project}\" />"))}</Solution>");
            if (await RunAsync("dotnet", "build", solution, "--nologo", "-c", "Release", "-p:RunAnalyzers=false") is { } failure)
                Assert.Fail($"Release {version} cannot be built: {failure}");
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
