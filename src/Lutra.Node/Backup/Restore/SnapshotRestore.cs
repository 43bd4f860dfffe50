using Lutra.Keyspace.Model;
using Lutra.Keyspace.Snapshots;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Storage.Files;

namespace Lutra.Node.Restore;

/// <summary>
/// Restores a snapshot into the folder of a new node with a new node id. The restored nodes create a new cluster when they first meet; the
/// snapshot's own cluster is never reused. See docs/design/decisions/restoring.md.
/// </summary>
internal static class SnapshotRestore
{
    /// <param name="open">Opens the snapshot, which is read completely before anything is written, then once more.</param>
    /// <param name="progress">From 0 to 1.</param>
    /// <exception cref="LutraException">The folder is not empty, or the file cannot be restored.</exception>
    /// <exception cref="DiskException">The snapshot is corrupt, or the disk failed.</exception>
    public static RestoredNode Run(
        Func<IFile> open, IFiles files, Label label, string clusterName, long? revisionJump, Random random, Action<double> progress,
        OptionNames? names = null)
    {
        NewFolder.RequireFree(files, names);
        using var checking = open();
        using var whole = new SnapshotReader(checking);
        var entries = Drain(whole, done => progress(done / 2));

        using var file = open();
        using var reader = new SnapshotReader(file);
        var source = new ProgressEntries(reader, whole.Sha256, done => progress(0.5 + (done / 2)));
        var identity = new NodeIdentity(
            IdentityFile.NewNodeId(random), label, clusterName, Boots: 1, Fresh.Record, BaseStateName.Of(whole.Sha256.AsSpan(), revisionJump));
        var revision = NewFolder.Make(files, source, entries, revisionJump, identity);
        return new RestoredNode(files.Location, label.Text, identity.Node.ToString(), null, whole.Header.Revision, whole.KeyCount, whole.LeaseCount, revision);
    }

    private static long Drain(SnapshotReader reader, Action<double> progress)
    {
        var entries = 0L;
        var source = new ProgressEntries(reader, [], progress);
        while (source.Next())
            entries++;
        return entries;
    }
}

/// <summary>The folder created by a restore or a recovery.</summary>
/// <param name="Cluster">Null if the cluster id is chosen when the nodes first meet.</param>
/// <param name="SourceRevision">The revision of the source.</param>
/// <param name="Revision">
/// The first revision of the new cluster. Unless a jump was given, it follows the clock, and is higher if the cluster is created later.
/// </param>
public sealed record RestoredNode(
    string Folder, string Label, string Node, string? Cluster, Revision SourceRevision, long Keys, long Leases, Revision Revision)
{
    /// <summary>The same with the revision at which a cluster that is created at this time starts.</summary>
    internal RestoredNode CreatedAt(long unixMillis, long? revisionJump) => revisionJump is null
        ? this with { Revision = new(RevisionClock.FirstRevision(unixMillis, Revision.Value)) }
        : this;
}
