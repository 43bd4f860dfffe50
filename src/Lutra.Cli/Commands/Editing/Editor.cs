using System.Diagnostics;
using System.Runtime.InteropServices;
using Lutra.Cli.Supervision;

namespace Lutra.Cli.Commands.Editing;

/// <summary>The user's text editor.</summary>
/// <param name="Command">A line for the shell, such as <c>code --wait</c>.</param>
internal sealed record Editor(string Command)
{
    public static Editor Find()
    {
        foreach (var variable in (string[])["VISUAL", "EDITOR"])
        {
            if (Environment.GetEnvironmentVariable(variable)?.Trim() is { Length: > 0 } command)
                return new Editor(command);
        }

        return Console.IsInputRedirected || Console.IsOutputRedirected
            ? throw new LutraException(LutraError.InvalidArgument, "This is not a terminal. Set EDITOR, or use: lutra put KEY - < FILE")
            : new Editor(OperatingSystem.IsWindows() ? "notepad" : "vi");
    }

    /// <returns>Whether the editor started and ended without an error.</returns>
    /// <exception cref="System.ComponentModel.Win32Exception">The shell did not start.</exception>
    public async Task<bool> EditAsync(string path)
    {
        // Ctrl+C belongs to the editor.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var process = OperatingSystem.IsWindows()
            ? Process.Start("cmd.exe", $"/d /s /c \"{Command} \"{path}\"\"")
            : Process.Start(PosixSpawn.Shell, ["-c", $"trap : INT; {Command} \"$1\"", "sh", path]);
        await process.WaitForExitAsync();
        return process.ExitCode == 0;
    }
}
