using System.Text;

namespace Lutra.Storage.Files;

/// <summary>
/// Creates or replaces a file so that a crash leaves either the old or the new content. The content is written under a temporary name,
/// and deleted on disposal unless it was committed. Blocks; failures are <see cref="DiskException"/>s.
/// </summary>
internal sealed class FileReplacement : IDisposable
{
    public const string TemporarySuffix = ".new";

    private readonly IFiles files;
    private readonly string path;
    private readonly string temporaryPath;
    private long appendedBytes;

    /// <param name="temporaryPath">In the same directory. If a crash has left that file, it is deleted.</param>
    public FileReplacement(IFiles files, string path, string? temporaryPath = null)
    {
        this.files = files;
        this.path = path;
        this.temporaryPath = temporaryPath ?? path + TemporarySuffix;
        if (files.Exists(this.temporaryPath))
            files.Delete(this.temporaryPath);
        File = files.Create(this.temporaryPath);
    }

    /// <summary>The new file, which is open until <see cref="Commit"/>.</summary>
    public IFile File { get; }

    /// <summary>Whether the new file has its final name, even if syncing the directory has failed since.</summary>
    public bool IsRenamed { get; private set; }

    /// <summary>Begins to replace a file of this machine, whose directory must exist. Only its owner can read the new file.</summary>
    public static FileReplacement Begin(string path, string temporarySuffix = TemporarySuffix)
    {
        var full = Path.GetFullPath(path);
        var (directory, name) = (Path.GetDirectoryName(full), Path.GetFileName(full));
        if (Directory.Exists(full))
            throw new DiskException(full, "create", "it is a directory");
        if (!Directory.Exists(directory))
            throw new DiskException(full, "create", $"the directory {directory} does not exist");
        return new FileReplacement(new OsFiles(directory), name, name + temporarySuffix);
    }

    public static void Write(IFiles files, string path, ReadOnlySpan<byte> content)
    {
        using var replacement = new FileReplacement(files, path);
        replacement.Append(content);
        replacement.Commit();
    }

    /// <summary>Replaces a file as <see cref="Begin"/> does, with UTF-8 text.</summary>
    public static void WriteText(string path, string text)
    {
        using var replacement = Begin(path);
        replacement.Append(Encoding.UTF8.GetBytes(text));
        replacement.Commit();
    }

    /// <summary>Writes after the bytes appended so far, and syncs after every <see cref="DiskRequest.UnsyncedBytesMax"/>.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var unsyncedBytes = (int)(appendedBytes % DiskRequest.UnsyncedBytesMax);
            if (unsyncedBytes == 0 && appendedBytes > 0)
                File.Sync();
            var count = Math.Min(bytes.Length, DiskRequest.UnsyncedBytesMax - unsyncedBytes);
            File.Write(bytes[..count], appendedBytes);
            appendedBytes += count;
            bytes = bytes[count..];
        }
    }

    /// <summary>Returns once the content and the name are durable.</summary>
    public void Commit()
    {
        File.Sync();
        File.Dispose();
        files.Rename(temporaryPath, path);
        IsRenamed = true;
        files.SyncDirectory(path[..Math.Max(0, path.LastIndexOf('/'))]);
    }

    public void Dispose()
    {
        if (IsRenamed)
            return;
        File.Dispose();
        try
        {
            files.Delete(temporaryPath);
        }
        catch (DiskException)
        {
            // It must not hide the failure that ended the replacement.
        }
    }
}
