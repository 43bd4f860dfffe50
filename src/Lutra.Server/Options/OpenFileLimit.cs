using System.Globalization;

namespace Lutra.Server.Options;

/// <summary>
/// The system's limit of open files and sockets for this process. At the limit the node could not open its own files, and the runtime would
/// end the process ("Out of memory"), so connections are refused well before.
/// </summary>
internal static class OpenFileLimit
{
    /// <summary>How many connections may be open while they are being refused. More wait in the system's backlog.</summary>
    public const int RefusedMax = 64;

    private const int ConnectionsMax = 20_000;

    // An idle node has about two hundred open files, most of them its own assemblies.
    private const int KeptForFilesMin = 500;
    private const int KeptForFilesMax = 1000;
    private const int ConnectionsMin = 16;

    /// <summary>Returns the connection limit that leaves room for the node's own files.</summary>
    /// <param name="openFiles">The limit of open files; null: unknown.</param>
    public static int ConnectionsFor(long? openFiles) => openFiles is not { } limit
        ? ConnectionsMax
        : (int)Math.Clamp(limit - Math.Clamp(limit / 4, KeptForFilesMin, KeptForFilesMax), ConnectionsMin, ConnectionsMax);

    /// <summary>
    /// Returns the current limit, which the process has raised to the permitted maximum. Null: unknown or unlimited. Linux only.
    /// </summary>
    public static long? Current()
    {
        try
        {
            if (!OperatingSystem.IsLinux())
                return null;
            var line = File.ReadLines("/proc/self/limits").FirstOrDefault(one => one.StartsWith("Max open files", StringComparison.Ordinal));
            var words = line?.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return words is { Length: > 3 } && long.TryParse(words[3], CultureInfo.InvariantCulture, out var soft) ? soft : null;
        }
        catch (Exception noneLeft) when (noneLeft is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
