using Lutra.Node.Hosting;

namespace Lutra.Hosting;

/// <summary>Finds the nodes in a data folder before one is started.</summary>
internal static class StoredNodes
{
    /// <summary>The only node in a folder, if the node with the given id is not there and no process uses it; otherwise null.</summary>
    public static StoredNode? FindOnlyNode(string directory, string label) =>
        Read(directory) is [{ IsInUse: false } only] && (only.HasCluster || only.IsRestored) && only.Label != label ? only : null;

    /// <summary>The node with this id in a folder, or null.</summary>
    public static StoredNode? Find(string directory, string label) => Read(directory).FirstOrDefault(node => node.Label == label);

    // A folder that cannot be read is reported when the node opens it.
    private static IReadOnlyList<StoredNode> Read(string directory)
    {
        try
        {
            return FolderTools.FindNodes(directory);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
