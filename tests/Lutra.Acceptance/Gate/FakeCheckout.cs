using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Gate;

/// <summary>
/// A git repository with some of the real scripts. They find only basic utilities and fakes on their PATH, so they build and install
/// nothing. Every call of a fake is logged.
/// </summary>
internal sealed class FakeCheckout : IDisposable
{
    private static readonly string[] Utilities =
    [
        "awk", "basename", "bash", "cat", "chmod", "cp", "diff", "dirname", "env", "git", "grep", "head", "mkdir", "mktemp", "nice",
        "nproc", "paste", "realpath", "rm", "sed", "sha256sum", "sleep", "sort", "tail", "tee", "tr", "wc", "xargs",
    ];

    private readonly ProcessFolder folder = new();

    public FakeCheckout(params string[] scripts)
    {
        Directory.CreateDirectory(PathOf("bin"));
        foreach (var utility in Utilities)
        {
            Tools.Require(utility);
            File.CreateSymbolicLink(PathOf($"bin/{utility}"), Tools.Find(utility)!);
        }

        foreach (var script in scripts)
            WriteProgram(script, File.ReadAllText(Path.Combine(Repository.Root(), script)));
        Write(".gitignore", "/artifacts/\n/bin/\n/tmp/\n");
        Write("tmp/calls", "");
        Git("init");
    }

    /// <summary>The calls of fakes in the last run, each as the name and the arguments.</summary>
    public string[] Calls => File.ReadAllLines(PathOf("tmp/calls"));

    public string PathOf(string name) => Path.Combine(folder.Path, name);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
    }

    /// <param name="name">A path in the repository. The directory <c>bin</c> is the PATH.</param>
    public void Fake(string name, string script = "") =>
        WriteProgram(name, $"#!/usr/bin/env bash\necho \"{Path.GetFileName(name)} $*\" >>'{PathOf("tmp/calls")}'\n{script}\n");

    public void Git(params string[] arguments) => Assert.Equal(0, Tool.Run("git", ["-C", folder.Path, .. arguments]).ExitCode);

    /// <param name="command">May begin with variables, as NAME=value.</param>
    public LutraProcess Start(params string[] command)
    {
        Write("tmp/calls", "");
        string[] isolated = ["env", "-i", "-C", folder.Path, $"PATH={PathOf("bin")}", $"TMPDIR={PathOf("tmp")}"];

        // A search would otherwise call the fakes until its time is spent.
        return folder.Add(LutraProcess.Run([.. isolated, "LUTRA_SEARCH_SECONDS=0", .. command]));
    }

    /// <inheritdoc cref="Start"/>
    public async Task<(int ExitCode, string Output)> RunAsync(params string[] command)
    {
        var run = Start(command);
        await run.ExitedAsync(TimeSpan.FromMinutes(5));
        return (run.ExitCode, run.Output.Trim());
    }

    public void Dispose() => folder.Dispose();

    private void WriteProgram(string name, string text) => Tool.Install(PathOf(name), text);
}
