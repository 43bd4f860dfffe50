using System.Diagnostics;

namespace Lutra.Acceptance.Processes;

/// <summary>Runs a program to its end.</summary>
internal static class Tool
{
    /// <summary>The exit code and the output; 127 if the program does not exist.</summary>
    public static (int ExitCode, string Output) Run(string program, params string[] arguments)
    {
        try
        {
            var ran = Process.RunAndCaptureText(program, arguments);
            return (ran.ExitStatus.ExitCode, ran.StandardOutput + ran.StandardError);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            return (127, missing.Message);
        }
    }

    /// <summary>
    /// Creates an executable file through another process. If this one wrote it, a concurrent fork could hold it open, and its start would
    /// fail with "Text file busy".
    /// </summary>
    public static void Install(string path, string text)
    {
        var source = Path.GetTempFileName();
        File.WriteAllText(source, text);
        var (exitCode, output) = Run("install", "-D", source, path);
        File.Delete(source);
        Assert.True(exitCode == 0, output);
    }
}
