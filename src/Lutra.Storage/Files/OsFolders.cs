namespace Lutra.Storage.Files;

/// <summary>
/// Creates and syncs folders of this machine. A power cut can take a new folder, with all the synced files in it, until its parent has
/// been synced. Failures are <see cref="DiskException"/>s.
/// </summary>
internal static class OsFolders
{
    /// <summary>Creates the folder and its parents unless they exist, and returns once the new names are durable.</summary>
    /// <param name="isPrivate">On Unix, only its owner can read a new folder. New parents get the default permissions.</param>
    public static void Create(string path, bool isPrivate = false)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Directory.Exists(full))
            return;
        var parent = Path.GetDirectoryName(full);
        if (parent is not null)
            Create(parent);
        CreateUnsynced(full, isPrivate);
        if (parent is null)
            return;

        // A user may be allowed to create a folder in a parent that it cannot open, and so cannot sync.
        var error = TrySync(parent);
        if (error != 0 && !OsErrors.IsNoPermission(error))
            throw OsErrors.Of(parent, "fsync", error);
    }

    /// <summary>Creates the folder and its parents unless they exist. The caller syncs their parents.</summary>
    public static void CreateUnsynced(string full, bool isPrivate)
    {
        try
        {
            if (isPrivate && !OperatingSystem.IsWindows())
                Directory.CreateDirectory(full, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            else
                Directory.CreateDirectory(full);
        }
        catch (Exception exception) when (OsErrors.IsKnown(exception))
        {
            throw OsErrors.Of(full, "mkdir", exception);
        }
    }

    /// <summary>Makes the names in a folder durable.</summary>
    public static void Sync(string full)
    {
        var error = TrySync(full);
        if (error != 0)
            throw OsErrors.Of(full, "fsync", error);
    }

    private static int TrySync(string full) => OperatingSystem.IsWindows() ? WindowsCalls.SyncFolder(full) : UnixCalls.SyncFolder(full);
}
