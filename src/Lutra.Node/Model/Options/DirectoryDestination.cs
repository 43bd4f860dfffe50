using Lutra.Storage.Files;

namespace Lutra;

/// <summary>
/// A backup in a directory, which all nodes should share. Its methods block, and return completed tasks. The directory is created with the
/// first object, but its parent is not. If it disappears later, or is replaced by the mount point of its volume, that is a failure and not
/// an empty backup.
/// </summary>
public sealed class DirectoryDestination : IBackupDestination
{
    private const string TemporarySuffix = ".tmp";

    // Written with the first object. An unmounted volume leaves a directory without it.
    private const string MarkerName = ".lutra-backup";

    private volatile bool mayCreate = true;
    private volatile bool hadMarker;

    public DirectoryDestination(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        Location = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
    }

    public string Location { get; }

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var files = Open();
        RequireRoom(files.Room, content.Length, Location);
        if (!hadMarker)
            CreateMarker(files);
        CreateDirectory(files, ParentOf(name));
        using var replacement = new FileReplacement(files, name, $"{name}.{Guid.NewGuid():N}{TemporarySuffix}");
        replacement.Append(content.Span);
        replacement.Commit();
        return Task.CompletedTask;
    }

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken)
    {
        if (IsUnused())
            return Task.FromResult<byte[]?>(null);
        var files = Open();
        try
        {
            return Task.FromResult<byte[]?>(Read(files, name));
        }
        catch (DiskException) when (IsAbsent(name))
        {
            return Task.FromResult<byte[]?>(null);
        }
    }

    public async IAsyncEnumerable<BackupObject> ListAsync(
        string prefix, string after, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (IsUnused())
            yield break;
        Open();
        foreach (var found in Walk(prefix[..(prefix.LastIndexOf('/') + 1)], prefix, after))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return found;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (IsUnused())
            return Task.CompletedTask;
        var files = Open();
        if (files.Exists(name))
            files.Delete(name);
        for (var directory = ParentOf(name); directory.Length > 0 && IsEmpty(directory); directory = ParentOf(directory))
            Directory.Delete(Path.Combine(Location, directory));
        return Task.CompletedTask;
    }

    /// <summary>For commands that read a backup: the directory is never created.</summary>
    internal static DirectoryDestination Existing(string path) => new(path) { mayCreate = false };

    /// <summary>The cluster is known to have a backup here, so a directory without one is not the destination.</summary>
    internal void ExpectBackup() => (mayCreate, hadMarker) = (false, true);

    /// <summary>A twentieth of a disk stays free, at most 4 GiB, because it may also hold a node's data.</summary>
    internal static long ReserveBytesOf(DiskRoom room) => Math.Min(room.TotalBytes / 20, 4L << 30);

    internal static void RequireRoom(DiskRoom room, long bytes, string location)
    {
        var reserveBytes = ReserveBytesOf(room);
        if (room.FreeBytes - bytes < reserveBytes)
            throw new IOException($"The disk of {location} is nearly full: {room.FreeBytes >> 20} MiB are free, but {(bytes + reserveBytes) >> 20} MiB are needed. Free some space.");
    }

    /// <summary>The directory does not exist yet, and the first object will create it.</summary>
    private bool IsUnused() => mayCreate && IsAbsent("") && Directory.Exists(Path.GetDirectoryName(Location));

    private OsFiles Open()
    {
        if (!Directory.Exists(Location) && !IsUnused())
        {
            throw new DirectoryNotFoundException(
                $"The backup directory {Location} does not exist. Check the path, and that its volume is mounted."
                + (hadMarker ? $" To start a new backup there, create it with an empty file {MarkerName}." : ""));
        }

        var files = new OsFiles(Location);
        mayCreate = false;
        if (files.Exists(MarkerName))
            hadMarker = true;
        else if (hadMarker)
        {
            throw new DirectoryNotFoundException(
                $"The backup directory {Location} has been replaced or emptied: the file {MarkerName} is gone. Check that its volume is "
                + "mounted, and shared by all nodes. To start a new backup there, create that file.");
        }

        return files;
    }

    private void CreateMarker(OsFiles files)
    {
        // Several nodes may create it at once.
        File.Open(Path.Combine(Location, MarkerName), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        files.SyncDirectory("");
        hadMarker = true;
    }

    private static void CreateDirectory(OsFiles files, string directory)
    {
        if (directory.Length == 0 || Directory.Exists(Path.Combine(files.Location, directory)))
            return;
        CreateDirectory(files, ParentOf(directory));
        files.CreateDirectory(directory);
        files.SyncDirectory(ParentOf(directory));
    }

    private static byte[] Read(OsFiles files, string name)
    {
        using var file = files.Open(name, writable: false);
        if (file.Length > BackupObject.SizeBytesMax)
            throw new DiskException(file.Path, "read", $"it has {file.Length} bytes, which exceeds the maximum size of a backup object");
        var content = new byte[file.Length];
        Array.Resize(ref content, file.Read(content, 0));
        return content;
    }

    private static string ParentOf(string name) => name[..Math.Max(0, name.LastIndexOf('/'))];

    /// <summary>Unlike <see cref="File.Exists"/>, it does not take a file that cannot be reached for a missing one.</summary>
    private bool IsAbsent(string name)
    {
        try
        {
            _ = File.GetAttributes(Path.Combine(Location, name));
            return false;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return fault is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    /// <summary>Deletes the temporary files of crashed writers if nothing else is left.</summary>
    private bool IsEmpty(string directory)
    {
        var info = new DirectoryInfo(Path.Combine(Location, directory));
        var dayAgo = DateTime.UtcNow.AddDays(-1);
        if (!info.Exists || !info.EnumerateFileSystemInfos().All(each => each.Name.EndsWith(TemporarySuffix, StringComparison.Ordinal) && each.LastWriteTimeUtc < dayAgo))
            return false;
        foreach (var temporary in info.GetFiles($"*{TemporarySuffix}"))
            temporary.Delete();
        return true;
    }

    private IEnumerable<BackupObject> Walk(string directory, string prefix, string after)
    {
        foreach (var (name, entry) in EntriesOf(directory))
        {
            if (!name.StartsWith(prefix, StringComparison.Ordinal))
                continue;
            var isAfter = string.CompareOrdinal(name, after) > 0;
            if (entry is not FileInfo file)
            {
                foreach (var found in isAfter || after.StartsWith(name, StringComparison.Ordinal) ? Walk(name, prefix, after) : [])
                    yield return found;
            }
            else if (isAfter && name != MarkerName && !name.EndsWith(TemporarySuffix, StringComparison.Ordinal) && file.Exists)
            {
                yield return new BackupObject(name, file.Length);
            }
        }
    }

    private (string Name, FileSystemInfo Entry)[] EntriesOf(string directory)
    {
        var path = Path.Combine(Location, directory);
        try
        {
            return [.. new DirectoryInfo(path).EnumerateFileSystemInfos()
                .Select(entry => (Name: $"{directory}{entry.Name}{(entry is DirectoryInfo ? "/" : "")}", Entry: entry))
                .OrderBy(each => each.Name, StringComparer.Ordinal)];
        }
        catch (DirectoryNotFoundException) when (Directory.Exists(Location))
        {
            return [];
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new DiskException(path, "list", "permission denied", denied);
        }
    }
}
