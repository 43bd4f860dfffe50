using Lutra.Node.Backup.Tools;

namespace Lutra.Hosting;

/// <summary>
/// Finds the nodes in a data folder before one is started. Locks only a node that this process may run, because the others may be
/// starting too.
/// </summary>
internal static class StoredNodes
{
    /// <summary>The node with this id in a folder, or null.</summary>
    public static StoredNode? Find(string directory, string label) =>
        FoldersIn(directory).FirstOrDefault(folder => Path.GetFileName(folder) == label) is { } own
            ? FolderTools.ReadNode(own, locks: true)
            : null;

    /// <summary>The node to run instead of the given id: the only one in a folder, if it has data and is not in use.</summary>
    public static StoredNode? FindOnlyNode(string directory, string label) =>
        ReadSoleOther(directory, label) is { IsInUse: false } only && (only.HasCluster || only.IsRestored) ? only : null;

    /// <summary>The ids of the nodes in a folder that were restored and have not run since, unless this node has data of its own.</summary>
    public static string[] FindUnusedRestores(string directory, string label)
    {
        var nodes = Array.ConvertAll(FoldersIn(directory), folder => FolderTools.ReadNode(folder, locks: false));
        var hasData = nodes.Any(node => node.Label == label && (node.HasCluster || node.IsRestored));
        return hasData ? [] : [.. nodes.Where(node => node.AwaitsFirstStart).Select(node => node.Label)];
    }

    /// <summary>The ids of the nodes in a folder.</summary>
    public static string[] LabelsIn(string directory) => [.. FoldersIn(directory).Select(folder => Path.GetFileName(folder))];

    private static StoredNode? ReadSoleOther(string directory, string label) =>
        FoldersIn(directory) is [var only] && Path.GetFileName(only) != label ? FolderTools.ReadNode(only, locks: true) : null;

    private static string[] FoldersIn(string directory) => FolderTools.ReadableNodeFoldersIn(directory);
}
