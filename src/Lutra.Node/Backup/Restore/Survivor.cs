using Lutra.Keyspace.Model;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Store;
using Lutra.Keyspace.Views;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Repair;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// A node's folder, opened while no node runs on it: its tables with the whole log applied in memory. Locks the folder. Changes only what
/// every start changes: it deletes unreferenced files and the torn end of the log, and updates the count of durable batches.
/// </summary>
internal sealed class Survivor : IDisposable
{
    // No flush happens: at most one memtable and the backlog of entries are applied.
    private static readonly TableOptions InMemory = new(MemtableBytes: int.MaxValue) { SpillBytes = long.MaxValue };

    private readonly IDisposable folderLock;
    private readonly TableStore tables;
    private readonly ReplicatedLog log;
    private readonly KeyspaceStore keyspace;

    private Survivor(IDisposable folderLock, NodeIdentity identity, ClusterId cluster, TableStore tables, KeyspaceStore keyspace, ReplicatedLog log)
    {
        (this.folderLock, Identity, Cluster, this.tables, this.keyspace, this.log) = (folderLock, identity, cluster, tables, keyspace, log);
        Term = log.HardState.Term;
    }

    public NodeIdentity Identity { get; }

    public ClusterId Cluster { get; }

    /// <summary>The node has found that this folder is a copy, so it may lack what it had acknowledged.</summary>
    public bool IsRefusedCopy { get; private init; }

    /// <summary>The durable term.</summary>
    public Term Term { get; }

    /// <summary>The last position that is known to be committed.</summary>
    public LogPosition Committed { get; private init; }

    /// <summary>The end of the log, which is applied.</summary>
    public LogPosition Last => keyspace.Applied;

    public Revision Revision => keyspace.Revision;

    public long Keys => keyspace.Counts.Keys;

    public long Leases => keyspace.Counts.Leases;

    public Configuration Configuration => keyspace.Configuration;

    /// <exception cref="FolderInUseException">A node runs on it.</exception>
    /// <exception cref="DamagedFileException">The identity, the tables or the log are corrupt.</exception>
    /// <exception cref="LutraException">The folder belongs to no cluster, or its log has entries that this build does not know.</exception>
    public static Survivor Open(IFiles files)
    {
        if (!files.Exists(IdentityFile.Path))
            throw new LutraException(LutraError.InvalidArgument, $"{files.Location} is not a data directory: it has no identity file.");
        var folderLock = files.Lock(IdentityFile.LockPath);
        TableStore? tables = null;
        KeyspaceStore? keyspace = null;
        ReplicatedLog? log = null;
        try
        {
            var identity = IdentityFile.Read(files);
            var begun = identity.Formation as Begun
                ?? throw new LutraException(LutraError.InvalidArgument, $"The node in {files.Location} never belonged to a cluster, so there is nothing to recover.");
            var still = new IdleScheduler();
            var rule = new KeyspaceMergeRule();
            tables = TableStore.Open(files, still, InMemory, rule, new TableEvents(_ => { }, () => { }, _ => { }, _ => { }));
            keyspace = KeyspaceStore.Open(tables, rule);
            keyspace.ClusterStartMillis = identity.ClusterStartMillis;
            if (!keyspace.HasBegun)
                keyspace.Begin(begun.ClusterProposal.Configuration);
            var owner = new LogIdentity(begun.ClusterProposal.Cluster, identity.Node);
            log = ReplicatedLog.Open(files, still, owner, new LogOptions(), new LogEvents(_ => { }, _ => { }, _ => { }, _ => { }));
            var saved = CommitFile.Read(files, owner);
            var opened = new Survivor(folderLock, identity, begun.ClusterProposal.Cluster, tables, keyspace, log)
            {
                Committed = saved.Index > keyspace.Applied.Index && LogRecovery.Holds(log, saved) ? saved : keyspace.Applied,
                IsRefusedCopy = new EvidenceFile(files, identity.Node, still, warn: _ => { }).Load()?.Verdict is not null,
            };
            foreach (var entry in LogRecovery.Recover(log, keyspace).Tail)
                keyspace.Apply(entry, wantResult: false);
            keyspace.Publish();
            return opened;
        }
        catch (UnsupportedEntryException newer)
        {
            Close(log, keyspace, tables, folderLock);
            throw new LutraException(LutraError.InvalidArgument, $"{files.Location}: {newer.Message}", newer);
        }
        catch
        {
            Close(log, keyspace, tables, folderLock);
            throw;
        }
    }

    /// <summary>The entries of the state; must be disposed before this object.</summary>
    public SurvivingState PinState(long nowMillis) => new(keyspace.PinDetached(), Cluster, nowMillis);

    public void Dispose() => Close(log, keyspace, tables, folderLock);

    private static void Close(ReplicatedLog? log, KeyspaceStore? keyspace, TableStore? tables, IDisposable folderLock)
    {
        try
        {
            log?.Dispose();
        }
        catch (DiskException)
        {
            // Nothing was appended, so the log needs no new record of its end.
        }

        if (keyspace is not null)
            keyspace.Dispose();
        else
            tables?.Dispose();
        folderLock.Dispose();
    }
}

internal sealed class SurvivingState(KeyspaceView view, ClusterId cluster, long nowMillis) : IDisposable
{
    public SnapshotSource Entries { get; } = new(view, cluster, nowMillis);

    public void Dispose()
    {
        Entries.Dispose();
        view.Dispose();
    }
}
