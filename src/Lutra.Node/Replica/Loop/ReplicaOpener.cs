using Lutra.Node.Formation;
using Lutra.Node.Model;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Repair;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// Opens the replica as soon as the node belongs to a cluster and its tables are whole. Open tables cannot be replaced, so a repair ends
/// this loop with a <see cref="RepairException"/>, and the next loop of the node completes it. Loop only, except <see cref="Replica"/>.
/// </summary>
internal sealed class ReplicaOpener(
    NodeContext context, LutraNodeOptions options, ulong origin, FormationDriver formation, PeerConnections peers, Action<Action> post,
    Func<ReplicaIdentity, RunningReplica> create)
{
    // Only moves forward. Invariant: there is a replica exactly while it is Open or OpenWithDamage.
    private Phase phase;
    private volatile RunningReplica? replica;

    private enum Phase
    {
        AwaitingCluster,

        /// <summary>The previous loop found damage, and <see cref="Repair"/> replaces the tables. Otherwise this is skipped.</summary>
        ReplacingTables,

        Open,

        /// <summary>The replica serves what is intact, while <see cref="Repair"/> fetches another member's state.</summary>
        OpenWithDamage,

        /// <summary>Opening found damage. The stages of the tables may run already, so this loop does not try again.</summary>
        Failed,
    }

    public RunningReplica? Replica => replica;

    public TableRepair? Repair { get; private set; }

    public void OpenIfReady()
    {
        Rule.Holds((phase is Phase.Open or Phase.OpenWithDamage) == (replica is not null), "There is a replica exactly while it is open.");
        if (phase is not (Phase.AwaitingCluster or Phase.ReplacingTables) || formation.Begun is not { } begun)
            return;
        if (phase == Phase.AwaitingCluster && context.Repair is { ReadsAgain: false } order)
        {
            phase = Phase.ReplacingTables;
            Repair = new TableRepair(context, peers, order.Damage, post);
            var needs = NeedsOf(begun);
            Repair.Replace(LogOf(begun), order.Different is { } different ? needs.Replacing(different) : needs, order.Received);
        }

        if (phase == Phase.AwaitingCluster || Repair is { Installed: not null })
            Open(begun);
    }

    public void BeginRepair(DamagedFileException damage)
    {
        if (phase != Phase.Open)
            return;
        CoveragePoints.DamageFoundWhileServing.Hit();
        context.Log(
            NodeEventLevel.Warning,
            $"{damage.Message}. This node keeps serving intact data while it fetches a new copy from another member.");
        phase = Phase.OpenWithDamage;
        Repair = new TableRepair(context, peers, damage.Message, post);
        replica!.BeginRepair();

        // A log that was never cut can rebuild the tables without another member.
        if (replica.Log.Start == LogPosition.Zero)
            context.Failed(new RepairException(damage.Message));
        else
            Repair.Fetch(replica.Tables.Durable.Index, received => context.Failed(new RepairException(damage.Message, received)));
    }

    private void Open(ClusterFound begun)
    {
        // A received state that nothing was written to may not name the members.
        var initial = Repair?.Installed is { Members.Length: > 0 } received ? received : begun.Initial;
        var identity = new ReplicaIdentity(begun.Cluster, formation.Identity.Node, origin, initial, formation.Identity.ClusterStartMillis);
        RunningReplica opened;
        try
        {
            opened = create(identity);
        }
        catch (DamagedFileException damage) when (TableStore.Owns(damage) && (!IsAlone(begun) || NeedsOf(begun).HasWholeLog))
        {
            phase = Phase.Failed;
            context.Failed(RepairException.Of(damage, context.Repair));
            return;
        }

        phase = Phase.Open;
        Repair = null;
        formation.IsAlone = opened.Storage.IsUnused;
        replica = opened;
        formation.Guard.LogOpened(opened.Raft, () => opened.Replication.DurableTerm);
        formation.LogOpened(new OpenedLog(opened.Raft.Term, opened.Raft.Last.Index), peers);
        context.Log(
            NodeEventLevel.Information,
            $"Cluster {begun.Cluster}: opened at log entry {opened.Storage.OpenedAt.Index}, with {opened.Storage.ReplayedBytes} bytes of "
            + "log to replay.");
        if (opened.Raft.Configuration.Voters.Count == 1)
            opened.Raft.Campaign();
    }

    private FolderNeeds NeedsOf(ClusterFound begun) => FolderNeeds.Of(
        context.Files, LogOf(begun), options.Tuning.LogOf(options, context.Files.Room), formation.Identity.BaseState != 0, IsAlone(begun));

    private LogIdentity LogOf(ClusterFound begun) => new(begun.Cluster, formation.Identity.Node);

    private bool IsAlone(ClusterFound begun) => begun.Initial.Members.Length == 1 && options.Peers.Count == 0;
}
