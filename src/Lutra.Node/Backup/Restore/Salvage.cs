using Lutra.Keyspace.Apply;
using Lutra.Keyspace.Snapshots;
using Lutra.Keyspace.Store;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Log.Recovery;
using Lutra.Storage.Tables;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Node.Backup.Restore;

/// <summary>
/// The newest state that a damaged folder still has. Replaying the log ends before the first entry that is damaged or whose effect
/// on intact data is unknown, because later ones may depend on it. Locks the folder and changes nothing.
/// </summary>
internal sealed class Salvage : IDisposable
{
    // The replayed entries stay in one memtable.
    private const long ReplayedBytesMax = 1L << 30;

    private readonly IDisposable folderLock;
    private readonly ClusterProposal origin;
    private TableStore? tables;
    private SalvageExecutor? replay;

    /// <exception cref="DiskException">The identity is corrupt, or the disk failed.</exception>
    /// <exception cref="LutraException">No state can be read.</exception>
    public Salvage(IFiles files)
    {
        folderLock = files.Lock(IdentityFile.LockPath);
        try
        {
            (Folder, Identity) = (files.Location, IdentityFile.Read(files));
            origin = ((Begun)Identity.Formation).ClusterProposal;
            Configuration = origin.Configuration;
            var owner = new LogIdentity(Cluster, Identity.Node);
            using var log = new LogSalvage(files, owner);
            var bases = new SalvageBases(files);
            LogPosition[] ends = [log.Last, bases.Durable, CommitFile.Read(files, owner)];
            KnownEnd = new LogIndex(ends.Max(end => end.Index.Value));

            // The oldest state from which the log leads to the end depends on the fewest tables.
            var manifests = bases.Find(log);
            foreach (var manifest in manifests.TakeWhile(_ => Last.Index < KnownEnd))
                Try(bases, manifest, log, isExact: true);
            foreach (var manifest in Enumerable.Reverse(manifests).TakeWhile(_ => Last.Index < KnownEnd))
                Try(bases, manifest, log, isExact: false);
            State = new SalvagedState(
                tables ?? throw new LutraException(LutraError.Corrupt, "Neither its tables nor its log have a readable state."), replay);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Folder { get; }

    public NodeIdentity Identity { get; }

    public ClusterId Cluster => origin.Cluster;

    public Configuration Configuration { get; private set; }

    public SalvagedState State { get; }

    /// <summary>The position of <see cref="State"/>.</summary>
    public LogPosition Last => tables?.Applied ?? LogPosition.Zero;

    /// <summary>The position of the tables that it is based on.</summary>
    public LogPosition Committed => tables!.Durable;

    /// <summary>The node had at least the entries up to here.</summary>
    public LogIndex KnownEnd { get; }

    public void Dispose()
    {
        tables?.Dispose();
        folderLock.Dispose();
    }

    /// <summary>Keeps the result if it gets further than the earlier ones.</summary>
    private void Try(SalvageBases bases, Manifest manifest, LogSalvage log, bool isExact)
    {
        var rule = new KeyspaceMergeRule();
        var tried = bases.Open(manifest, rule);
        try
        {
            var (keyspace, executor) = Replay(tried, rule, log, isExact);
            if (tried.Applied.Index <= Last.Index || !HasWholeCopy(keyspace))
                return;
            Configuration = keyspace?.Configuration ?? Configuration;
            (tables, tried, replay) = (tried, tables, executor);
        }
        finally
        {
            tried?.Dispose();
        }
    }

    /// <summary>False for a standby that was still copying its source.</summary>
    private static bool HasWholeCopy(KeyspaceStore? keyspace)
    {
        try
        {
            using var view = keyspace?.Pin();
            view?.RequireWholeCopy();
            return true;
        }
        catch (LutraException)
        {
            return false;
        }
    }

    /// <returns>No keyspace if something is damaged that every entry depends on, such as the users.</returns>
    private (KeyspaceStore?, SalvageExecutor?) Replay(TableStore store, KeyspaceMergeRule rule, LogSalvage log, bool isExact)
    {
        KeyspaceStore? keyspace = null;
        SalvageExecutor? executor = null;
        try
        {
            keyspace = KeyspaceStore.Open(store, rule);
            executor = isExact ? null : keyspace.BeginSalvage();
            keyspace.ClusterStartMillis = Identity.ClusterStartMillis;
            if (!keyspace.HasBegun)
                keyspace.Begin(origin.Configuration);
            foreach (var entry in log.After(store.Durable).TakeWhile(_ => store.Sizes.MemtableBytes < ReplayedBytesMax))
            {
                keyspace.Apply(entry, wantResult: false);
                keyspace.Publish();
            }
        }
        catch (DamagedFileException)
        {
            // What the entry has changed so far is never published.
        }

        return (keyspace, executor);
    }
}
