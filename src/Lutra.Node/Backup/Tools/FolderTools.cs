using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Platform;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Restore;
using Lutra.Raft;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Tools;

/// <summary>Works on data folders while no node runs on them.</summary>
internal static class FolderTools
{
    /// <summary>
    /// Opens the remaining folders of a cluster, to inspect them and to create a new cluster from one. Locks them until disposed.
    /// </summary>
    /// <param name="folders">Folders of nodes, or folders that contain some.</param>
    /// <exception cref="LutraException">A folder contains no node, or the folders belong to different clusters.</exception>
    /// <exception cref="FolderInUseException">A node runs on one of them.</exception>
    public static Recovery OpenSurvivors(IReadOnlyList<string> folders)
    {
        List<IFiles> found = [];
        foreach (var folder in folders.SelectMany(NodeFolders).Distinct(StringComparer.Ordinal))
            found.Add(new OsFiles(folder));
        return Recovery.Open(found);
    }

    private static long NowMillis => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Creates a new cluster from the most complete folder.</summary>
    /// <param name="progress">From 0 to 1.</param>
    public static RestoredNode Recover(Recovery recovery, RestoreOptions options, Action<double> progress)
    {
        var label = recovery.Best?.Label ?? throw new LutraException(LutraError.InvalidArgument, "None of the data directories is usable.");
        var files = new OsFiles(Path.Combine(options.Directory, label));
        return recovery.Make(files, options.RevisionJump, NowMillis, new SystemRandom(), progress);
    }

    /// <summary>The state of the most complete folder as a snapshot. Each piece is valid until the next one.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> SaveBest(Recovery recovery) => recovery.Save(NowMillis);

    /// <summary>Creates the folder of a new node from a snapshot of Lutra or etcd; the format is detected.</summary>
    /// <param name="progress">From 0 to 1.</param>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    /// <exception cref="LutraException">The folder is not empty, or the snapshot cannot be restored.</exception>
    /// <exception cref="DiskException">The snapshot is corrupt, or the disk failed.</exception>
    public static RestoredNode Restore(string snapshotPath, RestoreOptions options, Action<double> progress)
    {
        if (options.Errors() is { Count: > 0 } errors)
            throw new ArgumentException(string.Join(Environment.NewLine, errors), nameof(options));
        var full = Path.GetFullPath(snapshotPath);
        var label = Label.Parse(options.Label);
        IFile Open() => new OsFiles(Path.GetDirectoryName(full)!).Open(Path.GetFileName(full), writable: false);
        var folder = Path.Combine(options.Directory, label.Text);
        string[] made = [.. new[] { folder, options.Directory }.Where(each => !Directory.Exists(each))];
        try
        {
            using var opened = Open();
            var (files, jump) = (new OsFiles(folder), options.RevisionJump);
            var restored = EtcdSnapshotFile.Recognises(opened)
                ? EtcdRestore.Run(opened, files, label, options, new SystemRandom(), progress)
                : SnapshotRestore.Run(Open, files, label, options.ClusterName, jump, new SystemRandom(), progress, options.Names);
            return restored.CreatedAt(NowMillis, jump);
        }
        catch
        {
            // If the file was no snapshot, nothing must remain. An interrupted restore leaves a folder that says that it is unfinished.
            foreach (var each in made.Where(each => Directory.Exists(each) && !Directory.EnumerateFileSystemEntries(each).Any()))
                Directory.Delete(each);
            throw;
        }
    }

    internal static string[] NodeFoldersIn(string directory) => !Directory.Exists(directory) ? []
        : [.. Directory.EnumerateDirectories(directory).Where(IsNodeFolder).Order(StringComparer.Ordinal)];

    /// <summary>None if the directory cannot be read, which is reported when a node opens it.</summary>
    internal static string[] ReadableNodeFoldersIn(string directory)
    {
        try
        {
            return NodeFoldersIn(directory);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <param name="locks">Whether to find out if the node is in use. A process that starts on it at that moment is refused.</param>
    internal static StoredNode ReadNode(string folder, bool locks)
    {
        var label = Path.GetFileName(folder);
        try
        {
            var files = new OsFiles(folder);
            using var held = locks ? files.Lock(IdentityFile.LockPath) : null;
            var identity = IdentityFile.Read(files);
            return new StoredNode(label, identity.ClusterName, identity.Formation is Begun, IsInUse: false)
            {
                IsRestored = identity.BaseState != default,
                AwaitsFirstStart = identity.BaseState != default && identity.Boots == 1,
                AwaitsClusterName = identity.AwaitsClusterName,
            };
        }
        catch (FolderInUseException)
        {
            return new StoredNode(label, null, HasCluster: true, IsInUse: true);
        }
        catch (Exception unreadable) when (unreadable is DiskException or LutraException)
        {
            // The node itself reports the reason when it is started.
            return new StoredNode(label, null, HasCluster: true, IsInUse: false);
        }
    }

    /// <summary>The member that a stopped node is, if its cluster has other members and knows it at none of these addresses.</summary>
    internal static Member? FindMemberElsewhere(string folder, string[] addresses)
    {
        try
        {
            var files = new OsFiles(folder);
            var identity = IdentityFile.Read(files);
            if (identity.Formation is not Begun begun)
                return null;

            // The current members are in the log, which a node that has always been alone should not have to read twice.
            if (!KnowsPeers(files, identity) && addresses.Contains(begun.ClusterProposal.MemberOf(identity.Node)?.PeerAddress))
                return null;
            using var node = Survivor.Open(files);
            return node.Configuration.MemberOf(identity.Node) is { } own && !addresses.Contains(own.PeerAddress)
                && node.Configuration.Members.Any(member => member.Id != own.Id) ? own : null;
        }
        catch (Exception unreadable) when (unreadable is IOException or DiskException or LutraException)
        {
            // The node itself reports the reason when it is started.
            return null;
        }
    }

    /// <summary>Whether the folder has a stopped cluster of one that was written to, and was not moved aside by renaming.</summary>
    internal static bool IsStoppedStore(string folder)
    {
        try
        {
            var files = new OsFiles(folder);
            var identity = IdentityFile.Read(files);

            // To open the folder is to lock it, which would refuse a member of another cluster that is just starting.
            if (identity.Label.Text != Path.GetFileName(folder)
                || identity.Formation is not Begun { ClusterProposal.Configuration.Members.Length: 1 } || KnowsPeers(files, identity))
                return false;
            using var node = Survivor.Open(files);
            return node is { Configuration.Members.Length: 1, Revision.Value: > 1 };
        }
        catch (Exception unreadable) when (unreadable is IOException or DiskException or LutraException)
        {
            // Such as that of a node which is running.
            return false;
        }
    }

    private static bool KnowsPeers(IFiles files, NodeIdentity identity) =>
        new EvidenceFile(files, identity.Node, new IdleScheduler(), warn: _ => { }).Load() is { Members.Count: > 0 };

    internal static bool IsNodeFolder(string folder) => File.Exists(Path.Combine(folder, IdentityFile.Path));

    private static IEnumerable<string> NodeFolders(string folder)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (!Directory.Exists(full))
            throw new LutraException(LutraError.InvalidArgument, $"The directory {folder} does not exist.");
        if (IsNodeFolder(full))
            return [full];
        var inside = NodeFoldersIn(full);
        return inside.Length > 0
            ? inside
            : throw new LutraException(LutraError.InvalidArgument, $"{folder} is not a data directory and does not contain one. Specify a node's data directory, such as ./lutra-data/1, or its parent.");
    }
}
