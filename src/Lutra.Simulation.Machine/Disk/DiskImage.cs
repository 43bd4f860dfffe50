namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// The contents of a disk: the names that programs see, the durable names, and the changes between the two that no sync of a folder has
/// made durable yet (pitfall D07).
/// </summary>
internal sealed class DiskImage
{
    private readonly List<DirectoryChange> unsynced = [];

    public DirectoryTree Durable { get; private set; } = new();

    public DirectoryTree Current { get; private set; } = new();

    /// <summary>The contents of every file that has a name.</summary>
    public long UsedBytes => Current.Files.Values.Sum(file => file.Length);

    public void Change(DirectoryChange change)
    {
        change.Apply(Current);
        unsynced.Add(change);
    }

    public void SyncFolder(string path)
    {
        foreach (var change in unsynced.Where(change => change.Directory == path).ToArray())
        {
            change.Apply(Durable);
            unsynced.Remove(change);
            // A file that is durable under its new name does not return under its old one.
            if (change is FileRenamed moved)
                unsynced.RemoveAll(earlier => earlier is FileCreated made && made.File == moved.File);
        }
    }

    /// <summary>
    /// The file system failed to write a folder and marked it clean. The names go back to the durable ones: if programs still saw the new
    /// names, no later sync would mean anything.
    /// </summary>
    public void DropUnsyncedNames(string path)
    {
        unsynced.RemoveAll(change => change.Directory == path);
        Current = Durable.Copy(file => file);
        foreach (var change in unsynced)
            change.Apply(Current);
    }

    /// <summary>Any subset of the unsynced sectors survives, and either any subset or a prefix of the unsynced names.</summary>
    public void PowerCut(Random random, bool namesInOrder = false)
    {
        var kept = random.Next(unsynced.Count + 1);
        for (var at = 0; at < unsynced.Count; at++)
        {
            if (namesInOrder ? at < kept : random.Next(2) == 0)
                unsynced[at].Apply(Durable);
        }
        unsynced.Clear();
        Durable.DropUnreachable();
        foreach (var file in Durable.Files.Values)
            file.PowerCut(random);
        Current = Durable.Copy(file => file);
    }

    public DiskImage Copy()
    {
        Dictionary<FileImage, FileImage> copies = new(ReferenceEqualityComparer.Instance);
        FileImage CopyOnce(FileImage file) => copies.TryGetValue(file, out var copy) ? copy : copies[file] = file.Copy();

        var image = new DiskImage { Current = Current.Copy(CopyOnce), Durable = Durable.Copy(CopyOnce) };
        foreach (var change in unsynced)
        {
            image.unsynced.Add(change switch
            {
                FileCreated made => made with { File = CopyOnce(made.File) },
                FileRenamed moved => moved with { File = CopyOnce(moved.File) },
                _ => change,
            });
        }
        return image;
    }
}
