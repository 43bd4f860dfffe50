namespace Lutra.Simulation.Machine.Disk;

/// <summary>The folders and files of a disk by path. The root folder "" always exists.</summary>
internal sealed class DirectoryTree
{
    public SortedSet<string> Folders { get; private init; } = new(StringComparer.Ordinal) { "" };

    public SortedDictionary<string, FileImage> Files { get; private init; } = new(StringComparer.Ordinal);

    public static string FolderOf(string path) => path.LastIndexOf('/') is var slash and >= 0 ? path[..slash] : "";

    /// <summary>A file or folder whose parent does not exist cannot be reached, so it is removed.</summary>
    public void DropUnreachable()
    {
        while (Folders.RemoveWhere(folder => folder.Length > 0 && !Folders.Contains(FolderOf(folder))) > 0)
        {
            // Each pass may orphan the next level.
        }
        foreach (var path in Files.Keys.Where(path => !Folders.Contains(FolderOf(path))).ToArray())
            Files.Remove(path);
    }

    public DirectoryTree Copy(Func<FileImage, FileImage> copyFile)
    {
        var copy = new DirectoryTree { Folders = new(Folders, StringComparer.Ordinal), Files = new(StringComparer.Ordinal) };
        foreach (var (path, file) in Files)
            copy.Files.Add(path, copyFile(file));
        return copy;
    }
}
