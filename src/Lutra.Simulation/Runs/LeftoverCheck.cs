using Lutra.Node.Replica.Loop;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Log.Format;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Finds files that an idle node keeps although nothing needs them: a little in each run would fill a disk in a year (I14). Checked before
/// a restart, which may delete them.
/// </summary>
internal static class LeftoverCheck
{
    private const int ReadBytes = 1 << 20;

    /// <summary>What was found; null: nothing.</summary>
    public static string? Of(SimulatedNode node)
    {
        if (node.Loop?.Replica is not { } replica || !node.Disk.Paths.Contains(ManifestFile.Path))
            return null;
        var manifest = Manifest.Parse(node.Disk.ReadAll(ManifestFile.Path), ManifestFile.Path);
        return TableOf(node, manifest) ?? LogOf(node, replica, manifest.Applied);
    }

    // Merged and replaced tables are deleted once nobody reads them.
    private static string? TableOf(SimulatedNode node, Manifest manifest)
    {
        var named = manifest.Tables.Select(table => table.Path).Append(ManifestFile.CopyPath).ToHashSet(StringComparer.Ordinal);
        var left = node.Disk.Paths.FirstOrDefault(path => path.StartsWith($"{ManifestFile.Folder}/", StringComparison.Ordinal) && path != ManifestFile.Path && !named.Contains(path));
        return left is null ? null : $"the disk of node {node.Label} holds {left}, which its manifest does not name";
    }

    // Only whole segments are deleted. Entries that are also in tables can lie in the current segment, so a second such segment is a leak.
    // A node that died between writing a table and cutting the log cuts it with the next table.
    private static string? LogOf(SimulatedNode node, RunningReplica replica, LogPosition durable)
    {
        if (replica.Storage.OpenedAt == durable)
            return null;
        var inTables = durable.Index;
        var bytes = 0L;
        var first = replica.Log.Start.Index.Next;
        for (var next = first; next <= inTables;)
        {
            var read = replica.Log.Read(next, inTables, ReadBytes);
            if (read.Count == 0)
                break;
            foreach (var entry in read)
                bytes += RecordHeader.RecordBytes(entry.Payload.Length);
            next = read[^1].Index.Next;
        }

        return bytes <= 2L * node.Options.SegmentSizeBytes
            ? null
            : $"the log of node {node.Label} holds {bytes} bytes from {first} to {inTables}, which its tables hold as well; a segment has {node.Options.SegmentSizeBytes}";
    }
}
