using System.Runtime.InteropServices;

namespace Lutra.Cli.Memory;

/// <summary>
/// glibc's allocator, which holds the block cache. It keeps freed memory in the arena of the thread that allocated it, so blocks of changing
/// sizes take a multiple of the cache's capacity. Does nothing with another C library.
/// </summary>
internal static partial class NativeHeap
{
    private const int MmapThresholdOption = -3;
    private const int MmapThresholdBytes = 128 * 1024;

    private static readonly bool IsGlibc = OperatingSystem.IsLinux() && HasGlibcVersion();

    /// <summary>Setting the threshold stops glibc from raising it, together with the amount that <see cref="Trim()"/> leaves in each arena.</summary>
    public static void Configure()
    {
        if (IsGlibc)
            _ = SetOption(MmapThresholdOption, MmapThresholdBytes);
    }

    /// <summary>Returns free pages to the system.</summary>
    public static void Trim()
    {
        if (IsGlibc)
            _ = Trim(0);
    }

    /// <summary>Calls the function, because a static program has no table of exports to look it up in.</summary>
    private static bool HasGlibcVersion()
    {
        try
        {
            return GlibcVersion() != 0;
        }
        catch (EntryPointNotFoundException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "gnu_get_libc_version")]
    private static partial nint GlibcVersion();

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keptBytes);
}
