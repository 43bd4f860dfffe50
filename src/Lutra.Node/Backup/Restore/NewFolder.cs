using Lutra.Keyspace.Snapshots;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// Creates a node's folder from a restored state. The identity is written last and a node only starts with one, so a crash leaves a folder
/// that is marked as unfinished. Blocks; the folder is locked meanwhile.
/// </summary>
internal static class NewFolder
{
    // The folders that a node or an unfinished restore may contain.
    private static readonly string[] Folders = ["", "tables", "log", "incoming"];

    /// <returns>The first revision of the node.</returns>
    /// <exception cref="LutraException">The folder is not empty.</exception>
    /// <exception cref="DiskException">The disk failed, or the source is corrupt.</exception>
    public static Revision Make(IFiles files, ISnapshotEntries entries, long keyCountMax, long? revisionJump, NodeIdentity identity) =>
        Make(files, identity, () => StateImport.Write(entries, files, keyCountMax, revisionJump));

    /// <summary>The same for the state of a store, which is read twice: first its entries are counted.</summary>
    /// <param name="progress">From 0 to 1.</param>
    public static Revision Make(IFiles files, Func<SurvivingState> pin, long? revisionJump, NodeIdentity identity, Action<double> progress)
    {
        RequireFree(files);
        long count;
        using (var counting = pin())
        {
            for (count = 0; counting.Entries.Next();)
                count++;
        }

        using var state = pin();
        return Make(files, new CountedEntries(state.Entries, count, progress), count, revisionJump, identity);
    }

    /// <param name="writeTables">Writes durable tables into the empty folder; its result is returned.</param>
    public static T Make<T>(IFiles files, NodeIdentity identity, Func<T> writeTables)
    {
        using var held = files.Lock(IdentityFile.LockPath);
        MarkUnfinished(files);
        Clear(files);
        var written = writeTables();
        IdentityFile.Create(files, identity);
        files.Delete(IdentityFile.UnfinishedRestorePath);
        files.SyncDirectory("");
        return written;
    }

    /// <summary>For a restore that prepares for a long time: until it has finished, no node starts in the folder.</summary>
    public static void Reserve(IFiles files)
    {
        using var held = files.Lock(IdentityFile.LockPath);
        MarkUnfinished(files);
    }

    /// <summary>Checked early, so that a long restore does not fail at its end.</summary>
    /// <param name="names">Null if the caller's options for the directory are not those of a restore.</param>
    public static void RequireFree(IFiles files, OptionNames? names = null)
    {
        if (files.Exists(IdentityFile.Path))
        {
            if (HasOnlyWaited(files))
                return;
            var advice = names is null
                ? "Restore into another directory"
                : $"Restore with a different {names[OptionTable.Dir]} or {names[OptionTable.Id]}";
            throw new LutraException(
                LutraError.InvalidArgument,
                $"The directory {files.Location} already contains a node's data. {advice}, or, if you do not need that data, "
                + "stop the node and delete the directory; nothing was changed.");
        }
        if (files.Exists(IdentityFile.UnfinishedRestorePath))
            return;
        foreach (var folder in Folders)
        {
            if (files.List(folder).FirstOrDefault(name => folder.Length > 0 || !IsBookkeeping(name)) is { } stranger)
            {
                throw new LutraException(
                    LutraError.InvalidArgument,
                    $"The directory {files.Location} is not empty: it contains {(folder.Length > 0 ? $"{folder}/" : "")}{stranger}. Restore into an empty one; nothing was changed.");
            }
        }
    }

    private static bool IsBookkeeping(string name) =>
        name is IdentityFile.LockPath or IdentityFile.UnfinishedRestorePath or GitIgnore.Name;

    /// <summary>The folder is that of a node which has never had a cluster or data, such as one that waited beside its backup.</summary>
    private static bool HasOnlyWaited(IFiles files)
    {
        try
        {
            return IdentityFile.Read(files) is { Formation: Fresh } identity && identity.BaseState == 0
                && Folders.All(folder => folder.Length == 0 || files.List(folder).Count == 0);
        }
        catch (Exception unreadable) when (unreadable is DiskException or LutraException)
        {
            return false;
        }
    }

    private static void MarkUnfinished(IFiles files)
    {
        RequireFree(files);
        if (files is OsFiles)
            GitIgnore.CreateDataFolder(files.Location, GitIgnore.Everything);
        if (!files.Exists(IdentityFile.UnfinishedRestorePath))
            files.Create(IdentityFile.UnfinishedRestorePath).Dispose();
        files.SyncDirectory("");
    }

    /// <summary>Deletes the files of an interrupted attempt.</summary>
    private static void Clear(IFiles files)
    {
        foreach (var folder in Folders)
        {
            foreach (var name in files.List(folder))
            {
                if (folder.Length > 0 || !IsBookkeeping(name))
                    files.Delete(folder.Length > 0 ? $"{folder}/{name}" : name);
            }
        }
    }
}
