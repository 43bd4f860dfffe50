using System.Runtime.InteropServices;

namespace Lutra.Cli.Commands.Serve;

/// <summary>A script starts a program with <c>&amp;</c> with SIGINT ignored, and .NET then installs no handler for it.</summary>
internal static partial class InterruptSignal
{
    private const int Number = 2;
    private const nint DefaultHandler = 0;
    private const nint IgnoringHandler = 1;

    // More than any system's struct sigaction, which begins with the handler.
    private const int ActionWords = 64;

    /// <summary>Must be called before the console or any signal is used, because .NET looks only once.</summary>
    public static void StopIgnoring()
    {
        Span<nint> current = stackalloc nint[ActionWords];
        if (!OperatingSystem.IsWindows() && GetAction(Number, 0, current) == 0 && current[0] == IgnoringHandler)
            SetHandler(Number, DefaultHandler);
    }

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int GetAction(int signal, nint action, Span<nint> current);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetHandler(int signal, nint handler);
}
