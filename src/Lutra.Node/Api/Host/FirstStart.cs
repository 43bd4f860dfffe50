using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra.Node.Api.Host;

/// <summary>What is refused to a node whose directory has no cluster yet, however it is started.</summary>
internal static class FirstStart
{
    /// <summary>Call it before anything is written.</summary>
    /// <exception cref="IOException">The node must not start.</exception>
    public static void Check(LutraNodeOptions options)
    {
        var isMember = HasFolder(options) && FolderTools.ReadNode(FolderOf(options), locks: false).HasCluster;
        if ((PeerSecurity.RefusalOfListeners(options, isMember) ?? FindStoppedStore(options)) is { } refusal)
            throw new IOException(refusal);
    }

    /// <summary>Whether the node has no data, and was told neither to join a cluster nor to create one.</summary>
    public static bool MayCreateUnasked(LutraNodeOptions options) =>
        options is { Join: false, CreateCluster: false, InMemory: false } && !HasFolder(options);

    /// <summary>Why the node would create a cluster of one beside a stopped one, as with a mistyped id; or null.</summary>
    public static string? FindStoppedStore(LutraNodeOptions options)
    {
        if (options.Peers.Sum(list => list.Split(',').Length) > 1 || !MayCreateUnasked(options))
            return null;
        if (Path.GetFileName(FolderTools.ReadableNodeFoldersIn(options.Directory).FirstOrDefault(FolderTools.IsStoppedStore))
            is not { } stopped)
            return null;
        var names = options.Names;
        return $"Node {options.Label} would start empty, although {options.Directory} has the data of node {stopped}. To use that data, "
            + $"start with {names[OptionTable.Id]} {stopped}. For a separate store, set another {names[OptionTable.Dir]}, "
            + $"or add {names[OptionTable.CreateCluster]} once.";
    }

    private static bool HasFolder(LutraNodeOptions options) => FolderTools.IsNodeFolder(FolderOf(options));

    private static string FolderOf(LutraNodeOptions options) => Path.Combine(options.Directory, options.Label);
}
