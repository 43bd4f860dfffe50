using System.Runtime.InteropServices;

namespace Lutra.Cli.Commands.Serve;

/// <summary>The soft limit of open files, which the .NET runtime raises by itself and a native program does not.</summary>
internal static partial class OpenFiles
{
    // macOS may refuse more than this, whatever the hard limit is.
    private const uint MacLimit = 10_240;

    /// <summary>Raises it to the hard limit. Not for commands that run the user's programs, which would inherit it.</summary>
    public static void RaiseLimit()
    {
        var resource = OperatingSystem.IsLinux() ? 7 : 8;
        if (OperatingSystem.IsWindows() || GetLimit(resource, out var limit) != 0)
            return;
        if (SetLimit(resource, limit with { Soft = limit.Hard }) != 0 && limit.Soft < MacLimit)
            _ = SetLimit(resource, limit with { Soft = MacLimit });
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(nuint Soft, nuint Hard);
}
