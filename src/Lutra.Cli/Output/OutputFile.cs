using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Lutra.Storage.Files;

namespace Lutra.Cli.Output;

/// <summary>
/// A file that a command writes. A regular file gets its name only once it is complete and durable; links keep pointing to it.
/// Standard output (<c>-</c>), pipes and devices are written directly.
/// </summary>
internal sealed partial class OutputFile
{
    private const string Unfinished = ".unfinished";
    private static readonly string[] standardOutputPaths = ["-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"];

    /// <summary>Whether the path stands for a stream: standard output, a pipe or a device.</summary>
    public static bool IsStream(string path) => standardOutputPaths.Contains(path) || DescriptorOf(path) is not null || !IsRegularOrMissing(path);

    public static Stream OpenStream(string path)
    {
        if (standardOutputPaths.Contains(path))
            return StandardStreams.Output;
        return DescriptorOf(path) is { } descriptor ? new StandardStream(descriptor) : new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
    }

    /// <summary>The file that a link points to, or the path itself.</summary>
    public static string ResolveLink(string path)
    {
        // The runtime resolves the links of relative paths from the root folder.
        var full = Path.GetFullPath(path);
        return new FileInfo(full).LinkTarget is null ? path : File.ResolveLinkTarget(full, returnFinalTarget: true)!.FullName;
    }

    /// <summary>
    /// Creates or replaces a regular file with what <paramref name="write"/> writes. Leaves it unchanged if that fails. Only its owner can
    /// read a new file, and a replaced one keeps its permissions.
    /// </summary>
    public static async Task WriteAsync(string path, Func<Stream, Task> write)
    {
        using var replacement = Begin(path);
        await write(((OsFile)replacement.File).Stream);
        if (File.Exists(ResolveLink(path)) && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(replacement.File.Path, File.GetUnixFileMode(path));
        Commit(replacement, path);
    }

    /// <param name="isSecret">Only its owner can read the file; otherwise everyone can.</param>
    public static void WriteText(string path, string text, bool isSecret)
    {
        const UnixFileMode readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        using var replacement = Begin(path);
        replacement.Append(Encoding.UTF8.GetBytes(text));
        if (!isSecret && !OperatingSystem.IsWindows() && !File.GetUnixFileMode(replacement.File.Path).HasFlag(readable))
            File.SetUnixFileMode(replacement.File.Path, readable);
        Commit(replacement, path);
    }

    public static FileReplacement Begin(string path) => FileReplacement.Begin(ResolveLink(path), Unfinished);

    /// <summary>Commits a replacement, also in places that would not do for a data directory.</summary>
    public static void Commit(FileReplacement replacement, string path)
    {
        try
        {
            replacement.Commit();
        }
        catch (DiskException fault) when (fault.IsRefusal && replacement.IsRenamed)
        {
            // Write-only directories and those of some network file systems cannot be synced. The content was.
        }
        catch (DiskException fault) when (fault.IsRefusal && File.Exists(path))
        {
            // A mount point, such as a file that is mounted into a container, cannot be replaced.
            File.Copy(replacement.File.Path, path, overwrite: true);
            using var copy = new OsFile(path, FileMode.Open, writable: true);
            copy.Sync();
        }
    }

    private static int? DescriptorOf(string path)
    {
        foreach (var folder in (string[])["/dev/fd/", "/proc/self/fd/"])
        {
            if (path.StartsWith(folder, StringComparison.Ordinal) && int.TryParse(path.AsSpan(folder.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var descriptor))
                return descriptor;
        }

        return null;
    }

    private static bool IsRegularOrMissing(string path)
    {
        if (!OperatingSystem.IsLinux())
            return !path.StartsWith("/dev/", StringComparison.Ordinal);

        // The layout of struct statx is the same on all architectures: the mode is a 16-bit number at byte 28.
        const int currentFolder = -100, modeMask = 1, modeOffset = 28, kindMask = 0xf000, regular = 0x8000, folder = 0x4000;
        Span<byte> status = stackalloc byte[256];
        if (Status(currentFolder, path, 0, modeMask, ref MemoryMarshal.GetReference(status)) != 0)
            return true;
        var kind = MemoryMarshal.Read<ushort>(status[modeOffset..]) & kindMask;
        return kind is regular or folder;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int folder, string path, int flags, uint mask, ref byte status);
}
