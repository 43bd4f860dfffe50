using Lutra.Node.Hosting;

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
        ReadSoleOther(directory, label, locks: true) is { IsInUse: false } only && (only.HasCluster || only.IsRestored) ? only : null;

    /// <summary>The only node in a folder, if it was restored for another id and has not run since.</summary>
    public static StoredNode? FindUnusedRestore(string directory, string label) =>
        ReadSoleOther(directory, label, locks: false) is { AwaitsFirstStart: true } restored ? restored : null;

    /// <summary>The ids of the nodes in a folder.</summary>
    public static string[] LabelsIn(string directory) => [.. FoldersIn(directory).Select(folder => Path.GetFileName(folder))];

    private static StoredNode? ReadSoleOther(string directory, string label, bool locks) =>
        FoldersIn(directory) is [var only] && Path.GetFileName(only) != label ? FolderTools.ReadNode(only, locks) : null;

    // A folder that cannot be read is reported when the node opens it.
    private static string[] FoldersIn(string directory)
    {
        try
        {
            return FolderTools.NodeFoldersIn(directory);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
