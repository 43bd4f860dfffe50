using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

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

    /// <summary>By now xunit has the writer of <see cref="KeepOutput"/>, or on Windows its own handle.</summary>
    public ResultChannel()
    {
        var isRedirected = OperatingSystem.IsWindows()
            ? SetStdHandle(WindowsOutput, GetStdHandle(WindowsError))
            : Duplicate(UnixError, UnixOutput) >= 0;
        if (!isRedirected)
            throw new Win32Exception();
    }

    /// <summary>The runtime's own writer uses the descriptor 1 itself, and would follow it to standard error.</summary>
    [ModuleInitializer]
    internal static void KeepOutput()
    {
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Duplicate(UnixOutput);
        if (descriptor < 0 || Control(descriptor, CloseOnExecute) < 0)
            throw new Win32Exception();

        // The runner reads a pipe. In a file, this stream would have its own position, and overwrite what others write.
        var output = new FileStream(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);
        if (!output.CanSeek)
            Console.SetOut(new StreamWriter(output) { AutoFlush = true });
    }

    private static nuint CloseOnExecute => OperatingSystem.IsLinux() ? 0x5451u : 0x20006601u;

    [LibraryImport("libc", EntryPoint = "dup", SetLastError = true)]
    private static partial int Duplicate(int source);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(int descriptor, nuint request);

    [LibraryImport("libc", EntryPoint = "dup2", SetLastError = true)]
    private static partial int Duplicate(int source, int target);

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetStdHandle(int stream, nint handle);
}
