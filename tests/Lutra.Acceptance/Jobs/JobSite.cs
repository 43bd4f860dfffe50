using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Jobs;

/// <summary>A working directory in which shell code runs, with <c>lutra</c> on its PATH and without a terminal.</summary>
internal sealed class JobSite : IDisposable
{
    private readonly ProcessFolder folder = new();

    public JobSite()
    {
        if (!OperatingSystem.IsLinux())
            Tools.NotRun("the jobs need util-linux");
        Script("lutra", $"exec {string.Join(' ', LutraProcess.Program.Select(word => $"'{word}'"))} \"$@\"");

        // The kernel holds this file lock until the last process of a job has ended, so no overlap goes unnoticed.
        Script("alone", "exec 9>>alone.lock; flock -n 9 || echo overlap >>log; exec \"$@\"");

        // Only SIGKILL ends it and its child.
        Script("stubborn", "trap '' TERM; sleep 300 & trap 'echo term >>log' TERM; echo started >>log; until wait; do :; done");
    }

    public required string Endpoints { get; init; }

    /// <summary>The lines that jobs have appended to the file <c>log</c>.</summary>
    public string[] Log => File.Exists(PathOf("log")) ? File.ReadAllLines(PathOf("log")) : [];

    public static void Signal(LutraProcess process, string name) => Assert.Equal(0, Tool.Run("kill", $"-{name}", $"{process.Id}").ExitCode);

    public static Task SaysAsync(LutraProcess process, string text) =>
        process.UntilAsync(() => process.Output.Contains(text, StringComparison.Ordinal));

    public static async Task<string> EndsAsync(LutraProcess process, int code)
    {
        await process.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.True(process.ExitCode == code, $"It ended with {process.ExitCode}, not {code}:\n{process.Output}");
        return process.Output;
    }

    public void Script(string name, string code) => Tool.Install(PathOf(name), $"#!/bin/sh\n{code}\n");

    /// <summary>The process is the command's own, not a shell around it.</summary>
    public LutraProcess Start(string command) => folder.Add(LutraProcess.Run(
    [
        "setsid", "env", "--default-signal", $"--chdir={folder.Path}", $"LUTRA_ENDPOINTS={Endpoints}",
        "sh", "-c", $"PATH=$PWD:$PATH; exec {command}",
    ]));

    public Task<string> RunAsync(string command, int code = 0) => EndsAsync(Start(command), code);

    public Task LogsAsync(LutraProcess process, string line) => process.UntilAsync(() => Log.Contains(line));

    public void Dispose() => folder.Dispose();

    private string PathOf(string name) => Path.Combine(folder.Path, name);
}
