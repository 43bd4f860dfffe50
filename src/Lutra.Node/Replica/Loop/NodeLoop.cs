using System.Diagnostics;
using Lutra.Node.Context;
using Lutra.Node.Formation;
using Lutra.Node.Inputs;
using Lutra.Node.Latency;
using Lutra.Node.Leases;
using Lutra.Node.Members;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Links;
using Lutra.Node.Repair;
using Lutra.Node.Replication;
using Lutra.Raft;
using Lutra.Storage.Files;
using Lutra.Storage.Log;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Loop;

/// <summary>
/// The single loop of a node. Takes all waiting inputs (requests, frames, ticks, completed disk writes), passes them to the cluster
/// formation or the replica, and does what those request. Never blocks.
/// </summary>
internal sealed class NodeLoop : IStage, IPeerEvents, IDisposable
{
    private const long RemovedLingersMillis = 1000;
    private const string Yielding = "This node is discarding its empty cluster to join the one that added it. Nothing was changed; try again.";

    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly ulong origin;
    private readonly Inbox inbox = new();
    private readonly PeerConnections peers;
    private readonly FormationDriver formation;
    private Replica? replica;
    private TableRepair? repair;
    private bool cannotOpen;
    private volatile bool started;
    private volatile bool closed;
    private volatile bool isAboutToCreate;
    private int ticks;
    private Action? handedOver;
    private Action? drained;
    private long drainUntilMillis;
    private long? removedMillis;

    public NodeLoop(NodeContext context, LutraNodeOptions options, ulong origin)
    {
        this.context = context;
        this.options = options;
        this.origin = origin;
        Metrics = new NodeMetrics(context.Clock.Time);
        Pauses = new PauseMeter(context.Clock);
        formation = FormationDriver.Open(context, options, origin, Post);
        peers = new PeerConnections(context.Network, formation.Hello, options.Tuning.Peers, this, context.Random, context.Clock.Time, Offer);
        peers.SetTargets(formation.Targets);
        isAboutToCreate = formation.IsAboutToCreate;
        OpenReplica();
    }

    public string Name => "loop";

    public StageKind Kind => StageKind.Dedicated;

    public NodeMetrics Metrics { get; }

    public PauseMeter Pauses { get; }

    public FormationDriver Formation => formation;

    /// <inheritdoc cref="FormationDriver.IsAboutToCreate"/>
    /// <remarks>Thread-safe.</remarks>
    public bool IsAboutToCreate => isAboutToCreate && !closed;

    public PeerConnections Peers => peers;

    /// <summary>Null until there is a cluster. Set once, read by any thread.</summary>
    public Replica? Replica => Volatile.Read(ref replica);

    /// <summary>The repair of this node's corrupt tables; null if no corruption has been found. Loop only.</summary>
    public TableRepair? Repair => repair;

    /// <summary>Starts stepping. Inputs posted during the construction have waited until now.</summary>
    public void Start()
    {
        started = true;
        context.Scheduler.Ready(this);
    }

    /// <summary>Thread-safe.</summary>
    public void Post(LoopInput input)
    {
        inbox.Post(input);
        if (closed)
            RefuseAll();
        else if (started && input is ClientWrite or ClientRead or ClientLeaseRequest)
            context.Scheduler.Defer(this);
        else if (started)
            context.Scheduler.Ready(this);
    }

    /// <summary>Runs an action in the next step. Thread-safe.</summary>
    public void Post(Action action) => Post(new ActionInput(action));

    /// <summary>Whether the damaged file is a table that can be replaced. Thread-safe.</summary>
    private bool CanRepair(DamagedFileException damage) => TableStore.Owns(damage) && Replica is { Storage.CanBeRepaired: true };

    /// <summary>The repair for a failure that stops this node, if its cause is a corrupt table that can be replaced. Thread-safe.</summary>
    public RepairException? RepairFor(Exception failure) =>
        failure is DamagedFileException damage && CanRepair(damage) ? RepairException.Of(damage, context.Repair) : null;

    /// <summary>
    /// A table in use is damaged: fetches the state of another member, while this node goes on with what is whole. False if nobody can
    /// replace it. Thread-safe.
    /// </summary>
    public bool TryRepair(DamagedFileException damage)
    {
        if (!CanRepair(damage))
            return false;
        Post(() => BeginRepair(damage));
        return true;
    }

    /// <summary>
    /// A heartbeat interval has passed. Several ticks during one step count as one, so that a delayed node does not time out its leader.
    /// Thread-safe.
    /// </summary>
    public void Tick()
    {
        Interlocked.Exchange(ref ticks, 1);
        Offer();
    }

    public bool Step()
    {
        var nowMillis = context.Clock.NowMillis;
        var more = peers.Step(nowMillis);
        for (var input = inbox.TakeAll(); input is not null;)
        {
            var next = input.Earlier;
            input.Earlier = null;
            Dispatch(input);
            input = next;
        }

        if (Interlocked.Exchange(ref ticks, 0) != 0)
            OnTick(nowMillis);
        formation.Flush(peers);
        RestartIfYielded();
        OpenReplica();
        isAboutToCreate = replica is null && formation.IsAboutToCreate;
        formation.Guard.Flush(peers, nowMillis);
        replica?.Flush();
        peers.Flush();
        return more;
    }

    private void Dispatch(LoopInput input)
    {
        switch (input)
        {
            case ClientWrite write: Submit(write); break;
            case ClientRead read: Submit(read); break;
            case ActionInput posted: posted.Action(); break;
            case ClientLeaseRequest request: Submit(request); break;
            case ClientMemberChange change: Submit(change); break;
            case PairInput pair:
                Dispatch(pair.First);
                Dispatch(pair.Second);
                break;
            default: throw new UnreachableException($"Unexpected input: {input}");
        }
    }

    private void Submit(ClientWrite write)
    {
        if (drained is not null)
            write.Failed(LutraError.Stopped, "The node is stopping. Nothing was changed.");
        else if (replica is null || formation.Guard.IsWithdrawn)
            write.Failed(LutraError.Unavailable, NotReady);
        else if (formation.Yields)
            write.Failed(LutraError.Unavailable, Yielding);
        else if (replica.Replication.Backlog.IsFull)
            write.Failed(LutraError.Unavailable, DiskBacklog.Refusal);
        else
        {
            formation.IsAlone = false;
            replica.Requests.Submit(write);
        }
    }

    private void Submit(ClientRead read)
    {
        if (drained is not null)
            read.Failed(LutraError.Stopped, "The node is stopping.");
        else if (replica is null || formation.Guard.IsWithdrawn)
            read.Failed(LutraError.Unavailable, NotReady);
        else if (replica.Replication.Backlog.IsFull)
            read.Failed(LutraError.Unavailable, DiskBacklog.Refusal);
        else
            replica.Requests.Submit(read);
    }

    private void Submit(ClientLeaseRequest question)
    {
        if (drained is not null)
            question.Answered(new LeaseAnswer(LutraError.Stopped, "The node is stopping.", 0, 0));
        else if (replica is null || formation.Guard.IsWithdrawn)
            question.Answered(new LeaseAnswer(LutraError.Unavailable, NotReady, 0, 0));
        else
            replica.Requests.Submit(question);
    }

    private void Submit(ClientMemberChange change)
    {
        if (drained is not null)
            change.Answered(MemberChangeOutcome.Refuse(LutraError.Stopped, "The node is stopping. Nothing was changed."));
        else if (replica is null || formation.Guard.IsWithdrawn)
            change.Answered(MemberChangeOutcome.AskAgain(NotReady));
        else if (formation.Yields)
            change.Answered(MemberChangeOutcome.AskAgain(Yielding));
        else
        {
            formation.IsAlone = false;
            replica.Requests.Submit(change);
        }
    }

    /// <summary>Transfers leadership, and calls <paramref name="done"/> once neither a transfer nor a write is in progress.</summary>
    public void HandOver(Action done)
    {
        handedOver = done;
        BeginShutdown();
    }

    /// <summary>
    /// Accepts no more requests, hands leadership over, and calls <paramref name="done"/> when all requests have ended, after <paramref
    /// name="timeoutMillis"/> at the latest.
    /// </summary>
    public void Drain(long timeoutMillis, Action done)
    {
        drained = done;
        drainUntilMillis = context.Clock.NowMillis + timeoutMillis;
        BeginShutdown();
        EndDrainIfDone(context.Clock.NowMillis);
    }

    IReadOnlyList<MemberEvidence> IPeerEvents.Evidence => formation.Guard.Evidence;

    PeerRefusal? IPeerEvents.Validate(Hello hello) =>
        (FeatureLevels.Validate(hello, replica?.Keyspace.FeatureLevel ?? 0)
            ?? MemberAttributes.Validate(hello, formation.Members.Current)) is { } tooOld
            ? new PeerRefusal(RefusalCause.Other, tooOld)
            : formation.Guard.Validate(hello);

    void IPeerEvents.Refused(Hello peer, PeerRefusal refusal, bool byPeer) => formation.Refused(peer, refusal, byPeer);

    void IPeerEvents.HelloReceived(Hello hello, string? address)
    {
        formation.HelloReceived(hello, address);
        replica?.HelloReceived(hello.Node);
    }

    void IPeerEvents.FoundSelf(string address) => formation.FoundSelf(address);

    void IPeerEvents.Received(NodeId from, PeerFrame frame)
    {
        if (frame is FormationFrame { Message: JoinRequest asked } && replica is not null && peers.HelloOf(from) is { Stage: FormationStage.Fresh } hello && hello.BaseState == 0)
        {
            if (formation.RefusesJoining(hello, peers) || formation.NeverMemberUpTo(asked, replica.Raft) is not { } asOf)
                return;
            Submit(new NodeAdmission(hello, peers)
            {
                Change = new AdmitNode(hello.Node, hello.Label, hello.LabelGiven, hello.PeerAddress, hello.ClientAddress, asOf),
                DeadlineMillis = context.Clock.NowMillis + options.RequestTimeoutMillis,
            });
        }
        else if (frame is FormationFrame other)
            formation.Receive(from, other.Message);
        else if (frame is ReportFrame report)
            context.ReportReceived?.Invoke(from, report);
        else if (frame is EvidenceFrame evidence)
            formation.Guard.Receive(evidence);
        else if (formation.Guard.Admits(frame) && repair?.Receive(from, frame) != true)
            PassToReplica(from, frame);
    }

    private void PassToReplica(NodeId from, PeerFrame frame)
    {
        try
        {
            replica?.Receive(from, frame);
        }
        catch (InvariantBrokenException broken) when (broken.IsCommittedEntryContradicted)
        {
            formation.Guard.Newer.Contradicted(broken);
        }
    }

    void IPeerEvents.Lost(NodeId peer)
    {
        formation.Lost(peer);
        replica?.Lost(peer);
    }

    void IPeerEvents.PeerDied(NodeId peer) => replica?.Raft.PeerDied(peer);

    void IPeerEvents.Unreachable(string address, string reason) => formation.Unreachable(address, reason);

    void IPeerEvents.Rejected(string remote, string reason) =>
        context.Log(
            NodeEventLevel.Warning, $"Closed the connection with {remote}: {Handshake.WithAdvice(reason, options.Names)}");

    /// <summary>Called when the loop no longer steps: refuses waiting and later inputs.</summary>
    public void Dispose()
    {
        closed = true;
        peers.Close();
        replica?.Stop();
        replica?.Dispose();
        repair?.Dispose();
        formation.Dispose();
        RefuseAll();
    }

    private void Offer()
    {
        if (started)
            context.Scheduler.Offer(this);
    }

    private void Offer(Action action)
    {
        inbox.Post(new ActionInput(action));
        Offer();
    }

    private void RefuseAll()
    {
        for (var input = inbox.TakeAll(); input is not null;)
        {
            var next = input.Earlier;
            input.Earlier = null;
            input.Refuse();
            input = next;
        }
    }

    private void OnTick(long nowMillis)
    {
        formation.Tick(nowMillis);
        formation.Guard.Tick(peers, nowMillis);
        replica?.Tick(nowMillis);
        formation.Replaced.Tick(isDiskShort: replica is { Maintenance.Space.HasDiskRoom: false });
        repair?.Tick(nowMillis);
        StopIfRemoved(nowMillis);
        EndDrainIfDone(nowMillis);
        if (handedOver is { } done && !IsBusy)
        {
            handedOver = null;
            done();
        }
    }

    private void BeginShutdown()
    {
        formation.AnnounceShutdown(peers);
        replica?.Placement.HandOver();
    }

    private bool IsBusy => replica is not null && (replica.Requests.HasWrites || replica.Raft.IsTransferring || replica.AutoMembership is { DelaysShutdown: true });

    /// <summary>Opens the replica as soon as the node belongs to a cluster and its tables are whole.</summary>
    private void OpenReplica()
    {
        if (replica is not null || cannotOpen || formation.Begun is not { } begun)
            return;
        if (repair is null && context.Repair is { ReadsAgain: false } order)
        {
            repair = new TableRepair(context, peers, order.Damage, Post);
            var needs = NeedsOf(begun);
            repair.Replace(LogOf(begun), order.Different is { } different ? needs.Replacing(different) : needs, order.Received);
        }

        if (repair is { Installed: null })
            return;
        // A received state that nothing was written to may not name the members.
        var initial = repair?.Installed is { Members.Length: > 0 } received ? received : begun.Initial;
        var identity = new ReplicaIdentity(begun.Cluster, formation.Identity.Node, origin, initial, formation.Identity.ClusterStartMillis);
        Replica opened;
        try
        {
            opened = new Replica(new ReplicaContext(context, options, identity, peers, Metrics, Post, Offer), formation, Pauses, TryRepair);
        }
        catch (DamagedFileException damage) when (TableStore.Owns(damage) && (!IsAlone(begun) || NeedsOf(begun).HasWholeLog))
        {
            // The stages of the tables may run already, so they are not opened again in this node.
            cannotOpen = true;
            context.Failed(RepairException.Of(damage, context.Repair));
            return;
        }

        repair = null;
        formation.IsAlone = opened.Storage.IsUnused;
        Volatile.Write(ref replica, opened);
        formation.Guard.LogOpened(opened.Raft, () => opened.Replication.DurableTerm);
        formation.LogOpened(new OpenedLog(opened.Raft.Term, opened.Raft.Last.Index), peers);
        context.Log(
            NodeEventLevel.Information,
            $"Cluster {begun.Cluster}: opened at log entry {opened.Storage.OpenedAt.Index}, with {opened.Storage.ReplayedBytes} bytes of "
            + "log to replay.");
        if (opened.Raft.Configuration.Voters.Count == 1)
            opened.Raft.Campaign();
    }

    /// <summary>Why there is no <see cref="Replica"/>, or it takes no requests. Loop only.</summary>
    public string NotReady => formation.Guard.IsWithdrawn ? formation.Guard.NotReady
        : repair is null ? formation.NotReady
        : $"This node's data is corrupt and is being replaced; use another node. {repair.Progress} Nothing was changed.";

    private FolderNeeds NeedsOf(ClusterFound begun) => FolderNeeds.Of(
        context.Files, LogOf(begun), options.Tuning.LogOf(options), formation.Identity.BaseState != 0, IsAlone(begun));

    private LogIdentity LogOf(ClusterFound begun) => new(begun.Cluster, formation.Identity.Node);

    private bool IsAlone(ClusterFound begun) => begun.Initial.Members.Length == 1 && options.Peers.Count == 0;

    private void BeginRepair(DamagedFileException damage)
    {
        if (replica is null || repair is not null || drained is not null)
            return;
        CoveragePoints.DamageFoundWhileServing.Hit();
        context.Log(
            NodeEventLevel.Warning,
                $"{damage.Message}. This node keeps serving intact data while it fetches a new copy from another member.");
        repair = new TableRepair(context, peers, damage.Message, Post);
        replica.BeginRepair();
        if (replica.Log.Start == LogPosition.Zero)
            context.Failed(new RepairException(damage.Message));
        else
            repair.Fetch(replica.Tables.Durable.Index, received => context.Failed(new RepairException(damage.Message, received)));
    }

    /// <summary>A removed node stops once it no longer leads and its last answers had time to go out.</summary>
    private void StopIfRemoved(long nowMillis)
    {
        if (formation.Members.Removed is not { } removed || drained is not null)
        {
            removedMillis = null;
            return;
        }

        replica?.Requests.Removed(removed);
        if (removedMillis is null || replica?.Raft.Role == RoleName.Leader)
            removedMillis = nowMillis;
        if (nowMillis - removedMillis < RemovedLingersMillis)
            return;
        CoveragePoints.RemovedNodeStops.Hit();
        drained = () => { };
        formation.Leave(removed.Message);
    }

    private void RestartIfYielded()
    {
        if (!formation.HasYielded || drained is not null)
            return;
        drained = () => { };
        context.Failed(YieldedException.Added());
    }

    private void EndDrainIfDone(long nowMillis)
    {
        if (drained is not { } done)
            return;
        if (IsBusy && nowMillis < drainUntilMillis)
            return;
        drained = () => { };
        replica?.Stop();
        done();
    }
}
