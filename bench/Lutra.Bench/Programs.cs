using System.Diagnostics;

namespace Lutra.Bench;

/// <summary>Runs an assembly or a native program to its end. Its errors and progress go to the terminal.</summary>
internal static class Programs
{
    /// <summary>Returns its standard output. Throws if it fails.</summary>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Start(program, arguments, readsOutput: true);
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? output
            : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} exited with {process.ExitCode}.\n{output}");
    }

    /// <summary>Shows its standard output too, and returns its exit code.</summary>
    public static async Task<int> ShowAsync(string program, params string[] arguments)
    {
        using var process = Start(program, arguments, readsOutput: false);
        await process.WaitForExitAsync();
        return process.ExitCode;
    }

    private static Process Start(string program, string[] arguments, bool readsOutput)
    {
        string[] line = [.. LutraProcess.CommandOf(program), .. arguments];
        return Process.Start(new ProcessStartInfo(line[0], line[1..]) { RedirectStandardOutput = readsOutput })!;
    }
}
