using Lutra.Keyspace.Store;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Agreement;
using Lutra.Node.Replica.Apply;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Latency;
using Lutra.Node.Replica.Maintenance;
using Lutra.Node.Replica.Members;
using Lutra.Node.Replica.Placement;
using Lutra.Node.Replica.Replication;
using Lutra.Node.Replica.Requests;
using Lutra.Node.Replica.State;
using Lutra.Node.Watches;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// One member's copy of the replicated state. Connects replication, state machine and maintenance, which do not know each other, and
/// routes the loop's inputs to them. Loop only; work finished by other threads comes back through the loop's inbox.
/// </summary>
internal sealed class RunningReplica
{
    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly ReplicaContext context;
    private readonly FormationDriver formation;
    private readonly ReplicaStatus status;

    /// <param name="repair">Has a corrupt table replaced; false if that is impossible.</param>
    public RunningReplica(ReplicaContext context, FormationDriver formation, PauseMeter pauses, Func<DamagedFileException, bool> repair)
    {
        (this.context, this.formation) = (context, formation);
        Storage = OpenStorage(repair);
        Replication = new LogReplication(
            context, Storage, new ReplicationEvents(entries => State!.Apply(entries), state => State!.Install(state), answer => Requests!.Answer(answer)));
        Backup = new BackupAgreement(context, Raft, Keyspace);
        State = new StateMachine(context, Storage, Raft, LevelReadByAll, new StateMachineEvents(Applied, Installed, Replication.ConfigurationApplied));
        Maintenance = new ReplicaMaintenance(context, Storage, Raft, Watches, command => Requests!.Offer(State.Encode(command)));
        AutoMembership = context.Options.AutoMembership ? new AutoMembership(context, Raft) : null;
        Latency = new LatencyMonitor(context, Raft, pauses);
        Placement = new LeaderPlacement(context, Replication, State, Maintenance, Latency);
        Elections = new RecentElections(context.Node.Clock);
        Requests = new ReplicaRequests(context, Storage, Raft, Maintenance.Space, State, AutoMembership, () => formation.Hello);
        Requests.Applied(Keyspace.Applied.Index);
        status = new ReplicaStatus(Raft, Cluster, context.Node.Clock);
        var teardown = context.Node.Teardown;
        teardown.Own(Backup);
        teardown.Own(Maintenance);
        teardown.Own(Replication);
        teardown.Add(State.Stop);
        teardown.Add(Requests.Stop);
    }

    public ReplicaStorage Storage { get; }

    public LogReplication Replication { get; }

    public StateMachine State { get; }

    public ReplicaMaintenance Maintenance { get; }

    public BackupAgreement Backup { get; }

    public ReplicaRequests Requests { get; }

    /// <summary>Null without the option.</summary>
    public AutoMembership? AutoMembership { get; }

    public LatencyMonitor Latency { get; }

    public LeaderPlacement Placement { get; }

    public RecentElections Elections { get; }

    public ClusterId Cluster => context.Identity.Cluster;

    public RaftNode Raft => Replication.Raft;

    public ReplicatedLog Log => Storage.Log;

    public TableStore Tables => Storage.Tables;

    public KeyspaceStore Keyspace => Storage.Keyspace;

    public WatchHub Watches => State.Watches;

    /// <inheritdoc cref="ReplicaStatus.Standing"/>
    public NodeStanding? Standing => status.Standing;

    /// <inheritdoc cref="ReplicaStatus.LeaderElsewhere"/>
    public LeaderHint? LeaderElsewhere => status.LeaderElsewhere;

    /// <summary>
    /// A state is being fetched to replace the tables. Until then the log keeps everything after them, and another member leads if it can.
    /// </summary>
    public void BeginRepair()
    {
        loopOnly.Check();
        Replication.RetainLog();
        Maintenance.BeginRepair();
    }

    public void Tick(long nowMillis)
    {
        loopOnly.Check();
        Replication.Tick(nowMillis, isDiskShort: !Maintenance.Space.HasDiskRoom);
        Replication.Disk.Tick(Latency.OtherDisksRespond);

        // The renewals of this step may have arrived before a deadline that has passed since.
        Requests.FlushLeases();
        State.Tick(nowMillis);
        AutoMembership?.Tick();
        Requests.Tick(nowMillis, State.Watchdog.IsStalled);
        Maintenance.Tick(nowMillis);
        Latency.Tick(nowMillis, Replication.Disk.WaitMillis);
        Placement.Tick();
        Backup.Tick();
    }

    public void Receive(NodeId from, PeerFrame frame)
    {
        loopOnly.Check();
        if (frame is RaftFrame { Message: AppendRequest append } && !CanTake(append))
            CoveragePoints.AppendNotTakenForWantOfRoom.Hit(); // The leader sends it again.
        else if (frame is LagFrame lag)
            State.Receive(from, lag, context.Node.Clock.NowMillis);
        else if (frame is LatencyFrame latency)
            Latency.Receive(from, latency);
        else if (frame is BackupFrame backup)
            Backup.Receive(from, backup);
        else if (frame is RaftFrame || !(Requests.Receive(from, frame) || Maintenance.Receive(from, frame)))
            Replication.Receive(from, frame);
    }

    public void HelloReceived(NodeId peer)
    {
        Replication.HelloReceived(peer);
        Maintenance.HelloReceived(peer);
        Backup.HelloReceived(peer);
        if (context.Peers.HelloOf(peer) is { IsStopping: true })
            Elections.PeerIsStopping(peer);
    }

    public void Lost(NodeId peer)
    {
        Replication.Lost(peer);
        Maintenance.Lost(peer);
        Placement.Lost(peer);
        Backup.Lost(peer);
        if (peer == Raft.Leader)
            Requests.LeaderDisconnected();
    }

    /// <summary>Called after each batch of inputs: passes the gathered requests to the core and carries out its output.</summary>
    public void Flush()
    {
        loopOnly.Check();
        // First, so that a removed leader answers for its own removal before its requests look for another leader.
        Requests.FlushMemberChanges();
        FollowChanges();
        Requests.Flush();
        Replication.Flush();
        FollowChanges();
    }

    public void Stop()
    {
        loopOnly.Check();
        Requests.Stop();
        State.Stop();
    }

    private ReplicaStorage OpenStorage(Func<DamagedFileException, bool> repair)
    {
        var failed = context.Node.Failed;
        var tableEvents = new TableEvents(
            durable => context.OnLoop(() => Replication.TablesFlushed(durable)),
            () => State?.Resume(),
            failed,
            isOut => context.OnLoop(() => Maintenance.Space.TablesOutOfSpace(isOut)))
        {
            Damaged = damage => context.OnLoop(() =>
            {
                if (!repair(damage))
                    Maintenance.Tolerate(damage);
            }),
        };
        var logEvents = new LogEvents(
            hardState => context.OnLoop(() => Replication.HardStatePersisted(hardState)),
            upTo => context.OnLoopNow(() => Replication.LogPersisted(upTo)),
            failed,
            start => context.OnLoop(() => Raft.LogCut(start)));
        return new ReplicaStorage(context.Node, context.Options, context.Identity, context.Metrics.Log, tableEvents, logEvents);
    }

    private void Applied(LogIndex upTo)
    {
        loopOnly.Check();
        Raft.Applied(upTo);
        Requests.Applied(upTo);
    }

    private void Installed(StateToInstall state)
    {
        loopOnly.Check();
        Replication.StateInstalled(state);
        Requests.Applied(state.Position.Index);
    }

    private uint LevelReadByAll() => FeatureLevels.ReadByAll(Raft.Configuration, node => node == Raft.Id ? formation.Hello : context.Peers.HelloOf(node));

    /// <summary>Reports changes of role, term, leader and members.</summary>
    private void FollowChanges()
    {
        // First, because requests refused below name the new leader.
        var change = status.Update();
        if (change.LostLeadershipOf is { } term)
        {
            CoveragePoints.LeaderSteppedDown.Hit();
            Requests.SteppedDown(term);
        }

        if (change.LostLeader is { } lost)
            context.Node.Log(
                NodeEventLevel.Information,
                $"{(lost == Raft.Id ? "This node" : NameOf(lost))} is no longer the leader; waiting for an election.");
        if (change.IsOtherLeaderOrTerm)
        {
            State.LeaderChanged();
            Requests.LeaderChanged();
            if (Raft.Leader is { } leader)
            {
                context.Metrics.LeaderChanges.Add();
                Elections.LeaderKnown(leader, Raft.Term);
                context.Node.Log(
                    NodeEventLevel.Information, $"{(leader == Raft.Id ? "This node" : NameOf(leader))} is the leader in term {Raft.Term}.");
            }
        }

        formation.Follow(Raft, context.Peers);
    }

    private string NameOf(NodeId node) => Raft.Configuration.MemberOf(node)?.Label is { } label ? $"Node {label}" : node.ToString();

    // Appends without commands are small and always accepted: without them a new leader could not commit anything.
    private bool CanTake(AppendRequest append)
    {
        var (bytes, hasCommands) = (0L, false);
        foreach (ref readonly var entry in append.Entries.Span)
        {
            bytes += entry.SizeBytes;
            hasCommands |= entry.Kind == EntryKind.Command;
        }

        return !hasCommands || (State.BacklogBytes <= context.Options.ApplyBacklogBytesMax && Maintenance.Space.CanFollowWith(bytes));
    }
}
