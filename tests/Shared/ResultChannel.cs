using System.ComponentModel;
using System.Runtime.InteropServices;

[assembly: AssemblyFixture(typeof(ResultChannel))]

namespace Lutra.Testing;

/// <summary>
/// Reserves the original standard output for xunit, which reports results there as lines of JSON. The runner drops a line that it cannot
/// parse, so bytes from a command or a child process could hide a failure. They go to standard error instead.
/// </summary>
public sealed partial class ResultChannel
{
    private const int UnixOutput = 1;
    private const int UnixError = 2;
    private const int WindowsOutput = -11;
    private const int WindowsError = -12;

    /// <summary>When fixtures are created, xunit already has its own handle of the output.</summary>
    public ResultChannel()
    {
        var isRedirected = OperatingSystem.IsWindows()
            ? SetStdHandle(WindowsOutput, GetStdHandle(WindowsError))
            : Duplicate(UnixError, UnixOutput) >= 0;
        if (!isRedirected)
            throw new Win32Exception();
    }

    [LibraryImport("libc", EntryPoint = "dup2", SetLastError = true)]
    private static partial int Duplicate(int source, int target);

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetStdHandle(int stream, nint handle);
}
