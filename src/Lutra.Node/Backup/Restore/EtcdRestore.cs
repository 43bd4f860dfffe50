using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Keyspace.Store;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Restore;
using Lutra.Storage.Files;
using Lutra.Storage.Tables;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// Restores an etcd snapshot into the folder of a new node. Its records are ordered by revision; the node's own tables sort them by key, so
/// memory use does not depend on the size of the file. See <see cref="SnapshotRestore"/> for Lutra's own format.
/// </summary>
internal static class EtcdRestore
{
    // The check is the first half of the progress.
    private const double CheckPart = 0.5;

    /// <param name="file">Read completely before anything is written, then once more.</param>
    /// <param name="progress">From 0 to 1.</param>
    /// <exception cref="LutraException">The folder is not empty, or the file cannot be restored.</exception>
    /// <exception cref="DiskException">The snapshot is corrupt, or the disk failed.</exception>
    public static RestoredNode Run(IFile file, IFiles files, Label label, RestoreOptions options, Random random, Action<double> progress)
    {
        NewFolder.RequireFree(files, options.Names);
        var contents = EtcdSnapshotFile.Check(
            file, options.SkipHashCheck, options.Names[OptionTable.SkipHashCheck], done => progress(done * CheckPart));
        var identity = new NodeIdentity(
            IdentityFile.NewNodeId(random), label, options.ClusterName, Boots: 1, Fresh.Record,
            BaseStateName.Of(contents.Sha256.AsSpan(), options.RevisionJump));
        var (keys, leases, revision) = NewFolder.Make(
            files, identity, () => Replay(file, files, contents, options.RevisionJump, progress));
        return new RestoredNode(files.Location, label.Text, identity.Node.ToString(), null, contents.Revision, keys, leases, revision);
    }

    private static (long Keys, long Leases, Revision Revision) Replay(
        IFile file, IFiles files, EtcdSnapshotContents contents, long? revisionJump, Action<double> progress)
    {
        var inline = new InlineTables(files, new TableOptions(), new KeyspaceMergeRule());
        using var tables = inline.Tables;
        // Any jump drops the history.
        using var replay = new EtcdReplay(contents, file, tables, revisionJump ?? 1) { AwaitsJump = revisionJump is null };
        while (replay.Step())
        {
            inline.RunStages();
            progress(CheckPart + (replay.Progress * (1 - CheckPart)));
        }
        tables.RequestFlush();
        inline.RunStages();
        if (tables.Durable != replay.Position)
            throw new DiskException(files.Location, "write", "the tables could not be flushed to disk");
        progress(1);
        return (replay.Keys, replay.Leases, replay.Revision);
    }
}
