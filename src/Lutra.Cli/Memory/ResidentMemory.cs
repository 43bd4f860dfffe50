using System.Buffers.Text;
using Microsoft.Win32.SafeHandles;

namespace Lutra.Cli.Memory;

/// <summary>
/// <see cref="Environment.WorkingSet"/> for frequent use. On Linux, that property opens and parses all of <c>/proc/self/status</c>.
/// Thread-safe.
/// </summary>
internal static class ResidentMemory
{
    private static readonly SafeFileHandle? Sizes = OperatingSystem.IsLinux() ? TryOpen() : null;

    public static long Bytes
    {
        get
        {
            if (Sizes is null)
                return Environment.WorkingSet;

            // The second number counts the resident pages.
            Span<byte> line = stackalloc byte[64];
            line = line[..RandomAccess.Read(Sizes, line, fileOffset: 0)];
            return Utf8Parser.TryParse(line[(line.IndexOf((byte)' ') + 1)..], out long pages, out _)
                ? pages * Environment.SystemPageSize
                : Environment.WorkingSet;
        }
    }

    private static SafeFileHandle? TryOpen()
    {
        try
        {
            return File.OpenHandle("/proc/self/statm");
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
