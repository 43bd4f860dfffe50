using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// The folder <c>replaced</c>: the directory that this node had before it last started over as a new member. It is kept for
/// <c>lutra recover</c>, and deleted in the background when its space is needed.
/// </summary>
internal sealed class ReplacedData(IFiles files, IScheduler scheduler, Action<string> warn) : IStage
{
    public const string Folder = "replaced";

    // A log on a disk of its own stays there.
    private const string SeparateLog = $"log/{Folder}";

    private static readonly string[] folders = [Folder, .. IdentityFile.FoldersOfData.Select(data => $"{Folder}/{data}"), SeparateLog];

    private long keptBytes = PathsIn(files).Sum(files.Length);

    public string Name => Folder;

    public StageKind Kind => StageKind.Background;

    /// <summary>Replaces the kept copy by the node's identity and data. After a crash it continues where it was. Blocks.</summary>
    public static void MoveAside(IFiles files)
    {
        // The identity moves first, so while it is in place, whatever is kept is from an earlier time.
        if (files.Exists(IdentityFile.Path))
        {
            // A node that never joined has nothing that is worth more than the kept copy.
            if (IdentityFile.FoldersOfData.All(data => files.List(data).Count == 0))
                files.Delete(IdentityFile.Path);
            else
            {
                Delete(files);
                Move(files, "", [IdentityFile.Path], Folder);
            }
        }

        foreach (var data in IdentityFile.FoldersOfData)
        {
            files.CreateDirectory(data);
            try
            {
                Move(files, data, files.List(data), $"{Folder}/{data}");
            }
            catch (DiskException) when (data == "log")
            {
                Move(files, data, files.List(data), SeparateLog);
            }
        }
    }

    /// <summary>Gives the copy up if writes are refused, or the node could not receive as much data again. Loop only.</summary>
    public void Tick(bool isDiskShort)
    {
        if (keptBytes == 0 || (!isDiskShort && files.Room.FreeBytes >= keptBytes))
            return;
        keptBytes = 0;
        scheduler.Ready(this);
    }

    public bool Step()
    {
        try
        {
            Delete(files);
            warn($"Deleted this node's earlier data in '{Folder}' in {files.Location}, because the disk is short of space.");
        }
        catch (DiskException failure)
        {
            warn($"Could not delete this node's earlier data in '{Folder}': {failure.Message}");
        }

        return false;
    }

    private static IEnumerable<string> PathsIn(IFiles files) =>
        folders.SelectMany(folder => files.List(folder).Select(name => $"{folder}/{name}"));

    private static void Delete(IFiles files)
    {
        foreach (var folder in folders.Where(folder => files.List(folder).Count > 0))
        {
            foreach (var name in files.List(folder))
                files.Delete($"{folder}/{name}");
            files.SyncDirectory(folder);
        }
    }

    // Syncs also without names: an earlier process may have moved the files without syncing.
    private static void Move(IFiles files, string from, IReadOnlyList<string> names, string to)
    {
        files.CreateDirectory(to);
        files.SyncDirectory(to[..Math.Max(0, to.LastIndexOf('/'))]);
        foreach (var name in names)
            files.Rename(from.Length == 0 ? name : $"{from}/{name}", $"{to}/{name}");
        files.SyncDirectory(to);
        files.SyncDirectory(from);
    }
}
