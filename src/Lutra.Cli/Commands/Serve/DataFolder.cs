using Lutra.Cli.Options;
using Lutra.Hosting;
using Lutra.Node.Api.Host;
using Lutra.Node.Backup.Tools;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Commands.Serve;

/// <summary>
/// Checks what a data folder holds before a node is started in it, so that no store looks empty because of how it was started.
/// </summary>
internal static class DataFolder
{
    /// <summary>Why a node with this id would start empty beside existing data, and what to do; null if it would not.</summary>
    /// <param name="option">The option that named the folder.</param>
    /// <param name="cluster">The name of the node's cluster.</param>
    public static string? FindMistake(string directory, string option, string label, string cluster)
    {
        if (!Directory.Exists(directory) || StoredNodes.Find(directory, label) is not null)
            return null;
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        if (FolderTools.IsNodeFolder(full))
            return $"{option} is {directory}, which is the directory of a single node. Specify the directory that contains it: {option} {Path.GetDirectoryName(full)}, with the node's id {Path.GetFileName(full)}.";
        var member = Path.Combine(full, "member");
        if (!IsEtcd(member) && IsEtcd(full))
            member = full;
        return IsEtcd(member)
            ? $"{option} is {directory}, which contains etcd data, and this node would start empty. To migrate the data, stop etcd and run "
                + $"this first: lutra snapshot restore {Path.Combine(member, "snap", "db")} --skip-hash-check --revision-jump 0 --dir "
                + $"{directory} --id {label}{(cluster == "1" ? "" : $" --cluster {cluster}")} (for a cluster, run it for every node with "
                + "the same file; for lutra etcd, add --initial-cluster with all members). To start empty, use another directory."
            : null;
    }

    /// <summary>
    /// Why a start without an id would move a member to a loopback address, where its peers may not reach it; or null. An address in a
    /// flag or a variable shows that the move is intended. One in the file does not, because the Debian package's own file has one.
    /// </summary>
    /// <param name="given">The options as the user has set them. Those of <paramref name="node"/> always have an address.</param>
    public static string? FindAccidentalMove(OptionValues given, OptionFile? file, LutraNodeOptions node, string label)
    {
        OptionInfo[] intended = [OptionTable.Id, OptionTable.Port, OptionTable.PeerAddr, OptionTable.RaftAddr];
        var line = file?.Find(OptionTable.Addr.Key)?.Origin;
        if (intended.Any(given.Has) || given.OriginOf(OptionTable.Addr) != line || !PeerSecurity.IsLoopback(node.Address))
            return null;
        if (StoredNodes.Find(node.Directory, label) is not { IsInUse: false, AwaitsFirstStart: false })
            return null;
        string[] spellings = [node.Address, node.Address.Replace("localhost", "127.0.0.1", StringComparison.Ordinal)];
        if (FolderTools.FindMemberElsewhere(Path.Combine(node.Directory, label), spellings) is not { } member)
            return null;
        if (node.Address != OptionTable.Addr.Default && PeerSecurity.IsLoopback(member.PeerAddress))
            return null; // Somebody has chosen another port in a cluster on one machine.
        var addresses = member.ClientAddress is "" || member.ClientAddress == member.PeerAddress
            ? $"--addr {member.PeerAddress}"
            : $"--addr {member.ClientAddress} --peer-addr {member.PeerAddress}";
        var target = line is null ? "the default address" : $"{node.Address} ({line})";
        var consent = line is null ? $"--addr {node.Address}" : $"\"id = {label}\" to the file";
        return $"{node.Directory} holds member {label} of a cluster, which would move from {member.PeerAddress} to {target}. "
            + $"Start it with its usual options, including: --id {label} {addresses}. To move it, add {consent}.";
    }

    /// <summary>
    /// Why a node would form an empty cluster beside restored data that no member will use; or null. Several nodes may share a folder, so
    /// the data of a peer is no mistake.
    /// </summary>
    public static string? FindIgnoredRestore(LutraNodeOptions node)
    {
        var peers = node.Peers.SelectMany(list => list.Split(',')).Select(peer => peer.Split('=')[0].Trim());
        if (node.Join || StoredNodes.FindUnusedRestores(node.Directory, node.Label).Except(peers).FirstOrDefault() is not { } other)
            return null;
        var restored = Path.Combine(node.Directory, other);
        return $"Node {node.Label} would form an empty cluster, although {restored} has restored data that was never started, and "
            + $"{other} is not among the peers. To use that data, restore it again with --id {node.Label}. "
            + $"To start empty, or to rejoin a running cluster, move {restored} out of {node.Directory}.";
    }

    /// <summary>A note for a node that starts empty although the user may have meant another node in the folder; otherwise null.</summary>
    public static string? ExplainEmptyStart(string directory, string label, bool isLabelGiven)
    {
        if (StoredNodes.FindUnusedRestores(directory, label) is [var restored])
            return $"Node {label} starts empty: the snapshot in {directory} was restored for --id {restored}.";
        return !isLabelGiven && StoredNodes.LabelsIn(directory) is [_, ..] stored && !stored.Contains(label)
            ? $"Node {label} starts empty. To start an existing node in {directory}, add --id {string.Join(" or --id ", stored)}."
            : null;
    }

    /// <summary>
    /// Why a node would start empty beside data that may be etcd's; or null. That is an unreadable <c>member</c>, or the volume of
    /// Bitnami's image, mounted at the data directory, the working directory or its usual path.
    /// </summary>
    public static string? FindEtcdData(LutraNodeOptions node)
    {
        if (node.Values.Has(OptionTable.Follow) || !FirstStart.MayCreateUnasked(node))
            return null;
        string[] bitnami = [Path.Combine(node.Directory, "data"), "data", "/bitnami/etcd/data"];
        var own = Path.Combine(node.Directory, "member");
        var members = bitnami.Where(Directory.Exists).Select(data => Path.Combine(data, "member"));
        var mistakes =
            from member in (Directory.Exists(own) ? members.Prepend(own) : members).Select(path => Path.GetFullPath(path))
            let fact = IsForbidden(Path.Combine(member, "snap")) ? "cannot be read and may contain" : IsEtcd(member) ? "contains" : null
            where fact is not null
            select $"This node would start empty, although {member} {fact} etcd's data. To bring that along, restore a snapshot of etcd: "
                + $"docs/etcd/containers.md. To start empty, add {node.Names[OptionTable.CreateCluster]} once.";
        return mistakes.FirstOrDefault();
    }

    private static bool IsForbidden(string directory)
    {
        try
        {
            _ = Directory.EnumerateFileSystemEntries(directory).Any();
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure is UnauthorizedAccessException;
        }
    }

    private static bool IsEtcd(string member) => File.Exists(Path.Combine(member, "snap", "db"))
        || (new DirectoryInfo(Path.Combine(member, "wal")) is { Exists: true } log && HasSegments(log));

    // A log that cannot be read may have some.
    private static bool HasSegments(DirectoryInfo log)
    {
        try
        {
            return log.EnumerateFiles("*.wal").Any();
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
