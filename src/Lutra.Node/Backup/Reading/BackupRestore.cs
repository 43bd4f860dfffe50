using System.Security.Cryptography;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Snapshots.Etcd;
using Lutra.Node.Backup.Format;
using Lutra.Node.Backup.Restore;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Restore;
using Lutra.Storage.Bytes;
using Lutra.Storage.Files;

namespace Lutra.Node.Backup.Reading;

/// <summary>Makes a node of a new cluster, a list of keys or a snapshot, from a replayed state.</summary>
internal static class BackupRestore
{
    /// <summary>Like <see cref="SnapshotRestore"/>. Nodes that were restored to the same point form a cluster.</summary>
    public static RestoredNode MakeNode(Replay replay, TimelineName timeline, IFiles files, RestoreOptions options, Random random, Action<double> progress)
    {
        var point = new ByteWriter();
        point.UInt128(replay.Cluster.Value);
        point.Varint(timeline.Branch);
        point.Varint(replay.Point.Index);
        var baseState = BaseStateName.Of(SHA256.HashData(point.Written), options.RevisionJump);
        var identity = new NodeIdentity(IdentityFile.NewNodeId(random), Label.Parse(options.Label), options.ClusterName, Boots: 1, Fresh.Record, baseState);
        var revision = NewFolder.Make(files, replay.PinState, options.RevisionJump, identity, progress);
        var (keys, leases) = replay.Keyspace.Counts;
        return new RestoredNode(files.Location, identity.Label.Text, identity.Node.ToString(), null, replay.Keyspace.Revision, keys, leases, revision);
    }

    /// <summary>The pieces of the file. Each is valid until the next one.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> EtcdSnapshotOf(Replay replay, CancellationToken cancellationToken)
    {
        using var view = replay.Keyspace.PinDetached();
        using var writer = new EtcdSnapshotWriter(view);
        while (writer.Measure())
            cancellationToken.ThrowIfCancellationRequested();
        while (writer.Next())
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return writer.Piece;
        }
    }

    /// <summary>In the order of the keys. Each is valid until the next one.</summary>
    public static IEnumerable<KeyValue> KeysOf(Replay replay, KeyRange range, CancellationToken cancellationToken)
    {
        using var state = replay.PinState();
        while (state.Entries.Next())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entries = state.Entries;
            if (entries.Key is [TableKeys.User, .. var key] && range.Contains(key))
                yield return KeyVersion.Read(entries.Version, entries.Value).ToKeyValue(key, withValue: true);
        }
    }
}
