using Lutra.Keyspace.Store;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Measures;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Context;

/// <summary>The log and the tables of a replica, opened together, and the keyspace in them. The node's teardown closes them.</summary>
internal sealed class ReplicaStorage
{
    private static readonly Revision FirstRevision = new(1);

    private readonly NodeContext context;
    private readonly LogIndex lastAuthEntry;

    public ReplicaStorage(
        NodeContext context, LutraNodeOptions options, ReplicaIdentity identity, LogMeasures metrics, TableEvents tableEvents, LogEvents logEvents)
    {
        this.context = context;
        var tuning = options.Tuning;
        var rule = new KeyspaceMergeRule();
        var tableOptions = tuning.TablesOf(options) with { Time = context.Clock.Time };
        Tables = context.Teardown.Own(TableStore.Open(context.Files, context.Scheduler, tableOptions, rule, tableEvents));
        Tables.Logged = Tables.Durable.Index;
        Keyspace = context.Teardown.Own(KeyspaceStore.Open(Tables, rule, tuning.CountBucketKeys, tuning.RecentKeys));
        Keyspace.ClusterStartMillis = identity.ClusterStartMillis;
        var (jumps, restored) = (Keyspace.AwaitsJump, Keyspace.Revision.Value);
        if (!Keyspace.HasBegun)
            Begin(identity.Initial);
        if (jumps)
        {
            context.Tell(
                RestoredRevision.Describe(identity.ClusterStartMillis, restored, Keyspace.Revision.Value, context.Clock.WallMillis));
        }

        Log = ReplicatedLog.Open(
            context.Files, context.Scheduler, new LogIdentity(identity.Cluster, identity.Node),
            tuning.LogOf(options, context.Files.Room), Tables.Durable, logEvents, metrics);
        context.Teardown.Add(CloseLog);
        Recovered = LogRecovery.Recover(Log, Keyspace);
        Commits = new CommitFile(context.Files, context.Scheduler, new LogIdentity(identity.Cluster, identity.Node), failure => context.Log(
            NodeEventLevel.Warning,
            $"Could not save the commit position, so after a restart without a majority this node may serve old data: {failure.Message}"));
        context.Teardown.Own(Commits);
        KnownCommitted = LogRecovery.Holds(Log, Commits.Recovered) ? Commits.Recovered : LogPosition.Zero;
        IsUnused = identity.Initial.Members.Length == 1 && Recovered.Configuration.Members.Length == 1
            && Recovered.Configuration.IsVoter(identity.Node) && Keyspace.Revision == FirstRevision && Keyspace.Auth.Revision == 1
            && Keyspace.ClearedAt == 0 && Recovered.Tail.All(LogRecovery.IsInternal);
        OpenedAt = Keyspace.Applied;
        ReplayedBytes = Recovered.Tail.Sum(entry => (long)entry.SizeBytes);
        lastAuthEntry = LogRecovery.LastAuthEntry(Recovered.Tail);
    }

    public TableStore Tables { get; }

    public KeyspaceStore Keyspace { get; }

    public ReplicatedLog Log { get; }

    public CommitFile Commits { get; }

    /// <summary>Before the restart, the log was known to be committed up to here.</summary>
    public LogPosition KnownCommitted { get; }

    /// <summary><see cref="KnownCommitted"/> is not applied yet, so readers would see an old state. Thread-safe.</summary>
    public bool IsReplaying => Keyspace.Applied.Index < KnownCommitted.Index;

    /// <summary>What the Raft core starts with.</summary>
    public Recovered Recovered { get; }

    /// <summary>At its opening this was a cluster of this node alone in which nothing had been done.</summary>
    public bool IsUnused { get; }

    /// <summary>The log position of the tables when they were opened.</summary>
    public LogPosition OpenedAt { get; }

    /// <summary>The bytes of log that had to be applied again after the restart.</summary>
    public long ReplayedBytes { get; }

    /// <summary>
    /// The log contains changes of users that are not applied yet, so readers see an older state than before the restart. Thread-safe.
    /// </summary>
    public bool IsAuthStateBehind => Keyspace.Applied.Index < lastAuthEntry;

    /// <summary>
    /// Whether damaged tables can be replaced: another member has the data, or the log still has everything. Thread-safe.
    /// </summary>
    public bool CanBeRepaired => Keyspace.Configuration.Members.Length > 1 || Log.Start == LogPosition.Zero;

    /// <summary>Throws no disk error, because the node must finish stopping, and a failed disk is often why it stops.</summary>
    private void CloseLog()
    {
        try
        {
            Log.Dispose();
        }
        catch (DiskException failure)
        {
            context.Log(NodeEventLevel.Warning, $"Could not record the end of the log, which by itself loses no write: {failure.Message}");
        }
    }

    private void Begin(Configuration initial)
    {
        Keyspace.Begin(initial);
        // A state transfer sends the tables as they are, so they must contain the members soon.
        if (Keyspace.Applied != LogPosition.Zero)
            Tables.RequestFlush();
    }
}
