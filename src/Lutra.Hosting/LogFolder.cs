using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Hosting;

/// <summary>
/// Places a node's replicated log in another folder (<c>--log-dir</c>), such as one on a dedicated disk. The node's folder contains a
/// link to it.
/// </summary>
internal static class LogFolder
{
    private const string LinkName = "log";

    /// <exception cref="LutraException">The folder contains something else, or the node's log is already elsewhere.</exception>
    /// <exception cref="IOException">A folder or the link cannot be created.</exception>
    public static void Link(LutraNodeOptions node, string logFolder)
    {
        var nodeFolder = Path.Combine(node.Directory, node.Label);
        var link = new DirectoryInfo(Path.Combine(Path.GetFullPath(nodeFolder), LinkName));
        var target = Path.TrimEndingDirectorySeparator(Path.GetFullPath(logFolder));
        var given = $"{node.Names[OptionTable.LogDir]} is {logFolder}";
        if (link.LinkTarget is { } current && Path.TrimEndingDirectorySeparator(current) == target)
        {
            if (!Directory.Exists(target))
                throw new LutraException(LutraError.InvalidArgument, $"{given}, which does not exist. Mount its disk, or replace the member if its log is lost.");

            // The mount point of a disk that is not mounted. A new log there would hide the writes in the real one.
            if (!Directory.EnumerateFileSystemEntries(target).Any()
                && StoredNodes.Find(node.Directory, node.Label) is { HasCluster: true, IsInUse: false, AwaitsFirstStart: false })
            {
                throw new LutraException(
                    LutraError.InvalidArgument, $"{given}, which is empty. Mount its disk, or replace the member if its log is lost.");
            }

            return;
        }

        if (link.Exists || link.LinkTarget is not null)
        {
            throw new LutraException(
                LutraError.InvalidArgument,
                $"{given}, but the log of this node is in {link.LinkTarget ?? link.FullName}. Move its files to {target}, replace {link.FullName} "
                + "with a symbolic link to that path, and start the node again.");
        }

        if (File.Exists(Path.Combine(nodeFolder, "identity"))
            && StoredNodes.Find(node.Directory, node.Label) is not { AwaitsFirstStart: true })
        {
            throw new LutraException(LutraError.InvalidArgument, $"The node in {nodeFolder} has lost its log: {link.FullName} is missing.");
        }

        if (Directory.Exists(target) && Directory.EnumerateFileSystemEntries(target).Any())
            throw new LutraException(LutraError.InvalidArgument, $"{given}, which is not empty. A new or restored node needs an empty directory for its log.");
        OsFolders.Create(target, isPrivate: true);
        OsFolders.Create(nodeFolder, isPrivate: true);
        link.CreateAsSymbolicLink(target);
    }
}
