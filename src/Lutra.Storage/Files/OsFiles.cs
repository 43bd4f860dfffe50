namespace Lutra.Storage.Files;

/// <summary>
/// A data folder on this machine. On Unix only its owner can read the files (0600) and folders (0700). Syncs call the operating system directly,
/// because the base library hides their errors.
/// </summary>
internal sealed class OsFiles : IFiles
{
    private readonly string root;

    /// <summary>Creates the folder durably unless it exists.</summary>
    public OsFiles(string folder)
    {
        root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        OsFolders.Create(root, isPrivate: true);
    }

    public string Location => root;

    public DiskRoom Room => RoomOf(root);

    /// <summary>The room on the disk that has <paramref name="folder"/>.</summary>
    public static DiskRoom RoomOf(string folder)
    {
        try
        {
            var drive = new DriveInfo(Path.GetFullPath(folder));
            var totalBytes = drive.TotalSize;

            // Some network folders tell no size.
            return totalBytes > 0 ? new DiskRoom(drive.AvailableFreeSpace, totalBytes) : DiskRoom.Unknown;
        }
        catch (Exception exception) when (exception is ArgumentException || OsErrors.IsKnown(exception))
        {
            // Network folders on Windows have no drive.
            return DiskRoom.Unknown;
        }
    }

    public bool Exists(string path) => File.Exists(FullPath(path));

    public long Length(string path)
    {
        var full = FullPath(path);
        try
        {
            return new FileInfo(full).Length;
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(full, "stat", exception);
        }
    }

    public IReadOnlyList<string> List(string directory)
    {
        var full = FullPath(directory);
        try
        {
            if (!Directory.Exists(full))
                return [];
            return [.. Directory.EnumerateFiles(full).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(full, "list", exception);
        }
    }

    public void CreateDirectory(string path) => OsFolders.CreateUnsynced(FullPath(path), isPrivate: true);

    public IFile Create(string path) => new OsFile(FullPath(path), FileMode.CreateNew, writable: true);

    public IFile Open(string path, bool writable) => new OsFile(FullPath(path), FileMode.Open, writable);

    public void Rename(string from, string to)
    {
        var (source, target) = (FullPath(from), FullPath(to));
        var error = OperatingSystem.IsWindows() ? WindowsCalls.Move(source, target) : UnixCalls.Move(source, target);
        if (error != 0)
            throw OsErrors.Of(source, $"rename to {target}", error);
    }

    public void Delete(string path)
    {
        var full = FullPath(path);
        try
        {
            if (!File.Exists(full))
                throw new DiskException(full, "delete", "no such file");
            if (!OperatingSystem.IsWindows())
                File.Delete(full);
            else if (WindowsCalls.Delete(full) is var error and not 0)
                throw OsErrors.Of(full, "delete", error);
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(full, "delete", exception);
        }
    }

    public void SyncDirectory(string path) => OsFolders.Sync(FullPath(path));

    public IDisposable Lock(string path) => OsFolderLock.Take(FullPath(path), root);

    /// <summary>Writes, syncs and calls back on the calling thread.</summary>
    public void Submit(DiskRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        DiskException? failure = null;
        try
        {
            if (!request.Bytes.IsEmpty)
                request.File.Write(request.Bytes.Span, request.Offset);
            if (request.Sync)
            {
                request.File.Sync();
                DiskMeter.CountSync();
            }
        }
        catch (DiskException exception)
        {
            failure = exception;
        }
        request.Completed(failure);
    }

    private string FullPath(string path)
    {
        // A peer may send names of tables: none may lead out of the folder.
        if (Path.IsPathRooted(path) || path.Split('/', '\\').Contains(".."))
            throw new ArgumentException($"'{path}' is not a path inside the data directory.", nameof(path));
        return path.Length == 0 ? root : Path.Combine(root, path);
    }
}
