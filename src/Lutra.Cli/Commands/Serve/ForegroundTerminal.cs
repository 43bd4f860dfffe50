using System.Runtime.InteropServices;

namespace Lutra.Cli.Commands.Serve;

internal static partial class ForegroundTerminal
{
    private const int StandardInput = 0;

    /// <summary>
    /// Input and output are a terminal, and this process is in the foreground. A background process would be stopped when it reads.
    /// </summary>
    public static bool HasTerminal => !Console.IsInputRedirected && !Console.IsOutputRedirected && OwnsTerminal;

    /// <summary>Whether reading from standard input is safe: the process is in the foreground, or its input is not a terminal.</summary>
    public static bool CanRead => Console.IsInputRedirected || OwnsTerminal;

    private static bool OwnsTerminal => OperatingSystem.IsWindows() || ForegroundGroup(StandardInput) == OwnGroup();

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int ForegroundGroup(int terminal);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int OwnGroup();
}
