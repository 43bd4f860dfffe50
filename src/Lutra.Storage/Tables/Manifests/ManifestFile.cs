using Lutra.Storage.Files;

namespace Lutra.Storage.Tables.Manifests;

/// <summary>The location of the manifest, and how it is read when a store opens.</summary>
internal static class ManifestFile
{
    public const string Folder = "tables";
    public const string Path = Folder + "/manifest";

    /// <summary>The next manifest until it is durable and replaces the old one.</summary>
    public const string NewPath = Path + FileReplacement.TemporarySuffix;

    /// <summary>Read only by a salvage. It is not synced, so it may be missing, torn, or name an earlier state.</summary>
    public const string CopyPath = Path + ".copy";

    /// <summary>
    /// Reads the manifest. In a new folder it first writes an empty one, before any table: so tables without a manifest mean that the
    /// manifest was lost, and they are not deleted.
    /// </summary>
    public static Manifest ReadOrCreate(IFiles files)
    {
        files.CreateDirectory(Folder);
        if (files.Exists(NewPath))
        {
            CoveragePoints.PartialManifestDeleted.Hit();
            files.Delete(NewPath);
        }
        if (files.Exists(Path))
        {
            // If the last process died between rename and sync, a power cut could still undo the rename. So it is synced before anything
            // depends on it.
            files.SyncDirectory("");
            files.SyncDirectory(Folder);
            return Read(files);
        }
        if (files.List(Folder).FirstOrDefault(name => ManifestTable.TryParseName(name, out _)) is { } table)
            throw new DamagedFileException(Path, 0, $"the manifest is missing, although tables exist ({table})");
        files.SyncDirectory("");
        Create(files, Manifest.Empty);
        return Manifest.Empty;
    }

    public static Manifest Read(IFiles files, string path = Path)
    {
        using var file = files.Open(path, writable: false);
        var length = file.Length;
        if (length > Manifest.LengthBytesMax)
            throw new DamagedFileException(path, 0, $"the manifest is too large ({length} bytes)");
        var bytes = new byte[length];
        var read = file.Read(bytes, 0);
        return Manifest.Parse(bytes.AsSpan(0, read), path);
    }

    /// <summary>Null if the file is missing, unreadable or damaged.</summary>
    public static Manifest? TryRead(IFiles files, string path = Path)
    {
        try
        {
            return Read(files, path);
        }
        catch (DiskException)
        {
            return null;
        }
    }

    /// <summary>The manifest, or else its copy, or else the empty state.</summary>
    public static Manifest Salvage(IFiles files) => TryRead(files) ?? TryRead(files, CopyPath) ?? Manifest.Empty;

    /// <summary>Called once <paramref name="manifest"/> is durable.</summary>
    public static void SaveCopy(IFiles files, Manifest manifest)
    {
        try
        {
            if (files.Exists(CopyPath))
                files.Delete(CopyPath);
            using var file = files.Create(CopyPath);
            file.Write(manifest.ToBytes(), 0);
        }
        catch (DiskException)
        {
            // The store does not depend on it. The next edit tries again.
        }
    }

    /// <summary>Writes the first manifest of a folder durably. The tables in it must already be durable.</summary>
    public static void Create(IFiles files, Manifest first) => FileReplacement.Write(files, Path, first.ToBytes());

    /// <summary>A number above those of all tables in the folder, if the manifest is unreadable.</summary>
    public static ulong NextNumber(IFiles files) =>
        files.List(Folder).Aggregate(1UL, (next, name) => ManifestTable.TryParseName(name, out var number) ? Math.Max(next, number + 1) : next);

    /// <summary>
    /// Deletes tables that are not in the manifest, which a crash may leave. Returns a number above all that were ever used.
    /// </summary>
    public static ulong DeleteUnreferenced(IFiles files, Manifest manifest)
    {
        var named = manifest.Tables.Select(table => table.Number).ToHashSet();
        var next = manifest.NextNumber;
        foreach (var name in files.List(Folder))
        {
            if (!ManifestTable.TryParseName(name, out var number) || named.Contains(number))
                continue;
            CoveragePoints.UnreferencedTableDeleted.Hit();
            files.Delete($"{Folder}/{name}");
            next = Math.Max(next, number + 1);
        }
        return next;
    }
}
