namespace Lutra.Simulation.Machine.Disk;

/// <summary>
/// A change of names that a power cut keeps or loses as a whole. Syncing <paramref name="Directory"/>, the folder with the new name, makes
/// it durable.
/// </summary>
internal abstract record DirectoryChange(string Directory)
{
    public abstract void Apply(DirectoryTree names);
}

internal sealed record DirectoryCreated(string Directory, string Path) : DirectoryChange(Directory)
{
    public override void Apply(DirectoryTree names) => names.Folders.Add(Path);
}

internal sealed record FileCreated(string Directory, string Path, FileImage File) : DirectoryChange(Directory)
{
    public override void Apply(DirectoryTree names) => names.Files[Path] = File;
}

internal sealed record FileRenamed(string Directory, string From, string To, FileImage File) : DirectoryChange(Directory)
{
    public override void Apply(DirectoryTree names)
    {
        if (names.Files.TryGetValue(From, out var there) && there == File)
            names.Files.Remove(From);
        names.Files[To] = File;
    }
}

internal sealed record FileDeleted(string Directory, string Path) : DirectoryChange(Directory)
{
    public override void Apply(DirectoryTree names) => names.Files.Remove(Path);
}
