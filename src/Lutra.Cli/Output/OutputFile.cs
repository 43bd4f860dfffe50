using System.Globalization;
using System.Text;
using Lutra.Storage.Files;

namespace Lutra.Cli.Output;

/// <summary>
/// A file that a command writes. A regular file gets its name only once it is complete and durable; links keep pointing to it.
/// Standard output (<c>-</c>), pipes and devices are written directly.
/// </summary>
internal static class OutputFile
{
    private const string Unfinished = ".unfinished";
    private static readonly string[] standardOutputPaths = ["-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"];

    public static bool IsStandardOutput(string path) => standardOutputPaths.Contains(path);

    /// <summary>Whether the path stands for a stream: standard output, a pipe or a device.</summary>
    public static bool IsStream(string path) =>
        IsStandardOutput(path) || DescriptorOf(path) is not null || !FileMetadata.IsRegularOrMissing(path);

    public static Stream OpenStream(string path)
    {
        if (IsStandardOutput(path))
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
        if (File.Exists(ResolveLink(path)))
            FileMetadata.CopyPermissions(path, replacement.File.Path);
        Commit(replacement, path);
    }

    /// <param name="isSecret">Only its owner can read the file; otherwise it keeps its permissions, or follows the umask.</param>
    public static void WriteText(string path, string text, bool isSecret)
    {
        using var replacement = Begin(path);
        replacement.Append(Encoding.UTF8.GetBytes(text));
        if (!isSecret && File.Exists(ResolveLink(path)))
            FileMetadata.CopyPermissions(path, replacement.File.Path);
        else if (!isSecret)
            FileMetadata.ApplyUmask(replacement.File.Path);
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
}
