using System.Diagnostics;
using Lutra.Abstractions.Threading;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Inputs;
using Lutra.Node.Replica.Latency;
using Lutra.Node.Replica.Members;
using Lutra.Node.Replica.Repair;
using Lutra.Node.Replica.Replication;
using Lutra.Raft;
using Lutra.Storage.Checks;
using Lutra.Storage.Files;
using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// The single loop of a node. Takes all waiting inputs (requests, frames, ticks, completed disk writes), passes them to the cluster
/// formation or the replica, and does what those request. Never blocks.
/// </summary>
/// <remarks>
/// "Loop only", here and in other classes, means within <see cref="Step"/>, which runs on one thread at a time. Other threads reach that
/// state by posting an input. Three states move independently: whether the loop steps (<see cref="Lifetime"/>), whether it has a
/// replica (<see cref="ReplicaOpener"/>), and whether it still takes requests (<see cref="Shutdown"/>).
/// </remarks>
internal sealed class NodeLoop : IStage, IPeerEvents, IDisposable
{
    private const string Yielding = "This node is discarding its empty cluster to join the one that added it. Nothing was changed; try again.";

    private readonly StageOnly loopOnly = new(StageOnly.Loop);
    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly Inbox inbox = new();
    private readonly PeerConnections peers;
    private readonly FormationDriver formation;
    private readonly ReplicaOpener opener;

    // The inputs that the current step has taken and not yet looked at. They remain if the step throws.
    private LoopInput? undispatched;

    // Shared with other threads, like the inbox. The lifetime only moves forward.
    private volatile Lifetime lifetime;
    private volatile bool isAboutToCreate;
    private bool isTickDue;

    public NodeLoop(NodeContext context, LutraNodeOptions options, ulong origin)
    {
        this.context = context;
        this.options = options;
        Metrics = new NodeMetrics(context.Clock.Time);
        Pauses = new PauseMeter(context.Clock);
        Boundary = new Boundary(context.Failed);
        context.Teardown.Add(() => Refuse(inbox.TakeAll()));
        context.Teardown.Add(() => Refuse(undispatched));
        formation = context.Teardown.Own(FormationDriver.Open(context, options, origin, Post));
        var peerOptions = options.Tuning.Peers with { Trust = context.PeerTrust };
        peers = new PeerConnections(context.Network, formation.Hello, peerOptions, this, context.Random, context.Clock.Time, Offer);
        opener = new ReplicaOpener(context, options, origin, formation, peers, Post, CreateReplica);
        context.Teardown.Add(() => Repair?.Dispose());
        Shutdown = new Shutdown(context, formation, peers, opener);
        peers.SetTargets(formation.Targets);
        isAboutToCreate = formation.IsAboutToCreate;
        opener.OpenIfReady();
    }

    private enum Lifetime
    {
        /// <summary>Inputs wait, because a step must not see a node that is half constructed.</summary>
        Created,

        Started,

        /// <summary>No step follows, so whoever posts an input also refuses it.</summary>
        Disposed,
    }

    public string Name => StageOnly.Loop;

    public StageKind Kind => StageKind.Dedicated;

    /// <summary>Thread-safe.</summary>
    public NodeMetrics Metrics { get; }

    /// <summary>Stops the node when one of its threads throws. Thread-safe.</summary>
    public Boundary Boundary { get; }

    public PauseMeter Pauses { get; }

    public Shutdown Shutdown { get; }

    public FormationDriver Formation => formation;

    /// <inheritdoc cref="FormationDriver.IsAboutToCreate"/>
    /// <remarks>Thread-safe.</remarks>
    public bool IsAboutToCreate => isAboutToCreate && lifetime != Lifetime.Disposed;

    public PeerConnections Peers => peers;

    /// <summary>Null until there is a cluster. Set once, read by any thread.</summary>
    public RunningReplica? Replica => opener.Replica;

    /// <summary>The repair of this node's corrupt tables; null if no corruption has been found. Loop only.</summary>
    public TableRepair? Repair => opener.Repair;

    /// <summary>Why there is no <see cref="Replica"/>, or it takes no requests. Loop only.</summary>
    public string NotReady => formation.Guard.IsWithdrawn ? formation.Guard.NotReady
        : Repair is null ? formation.NotReady
        : $"This node's data is corrupt and is being replaced; use another node. {Repair.Progress} Nothing was changed.";

    /// <summary>Starts stepping. Inputs posted during the construction have waited until now.</summary>
    public void Start()
    {
        Interlocked.CompareExchange(ref lifetime, Lifetime.Started, Lifetime.Created);
        context.Scheduler.Ready(this);
    }

    /// <summary>Thread-safe.</summary>
    public void Post(LoopInput input)
    {
        inbox.Post(input);
        switch (lifetime)
        {
            case Lifetime.Started when input is ClientWrite or ClientRead or ClientLeaseRequest: context.Scheduler.Defer(this); break;
            case Lifetime.Started: context.Scheduler.Ready(this); break;
            case Lifetime.Disposed: Refuse(inbox.TakeAll()); break;
        }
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
        Interlocked.Exchange(ref isTickDue, true);
        Offer();
    }

    /// <summary>Takes all inputs before it flushes their effects, so that they share disk writes and packets.</summary>
    public bool Step()
    {
        Rule.Holds(lifetime != Lifetime.Created, "A step must not see a node that is half constructed.");
        var nowMillis = context.Clock.NowMillis;
        var more = peers.Step(nowMillis);
        for (undispatched = inbox.TakeAll(); undispatched is { } input;)
        {
            undispatched = input.Earlier;
            input.Earlier = null;
            Dispatch(input);
        }

        if (Interlocked.Exchange(ref isTickDue, false))
            OnTick(nowMillis);
        formation.Flush(peers);
        Shutdown.RestartIfYielded();
        opener.OpenIfReady();
        isAboutToCreate = Replica is null && formation.IsAboutToCreate;
        formation.Guard.Flush(peers, nowMillis);
        Replica?.Flush();
        peers.Flush();
        return more;
    }

    private void Dispatch(LoopInput input)
    {
        loopOnly.Check();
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
        if (Shutdown.HasBegun)
            write.Failed(LutraError.Stopped, "The node is stopping. Nothing was changed.");
        else if (Replica is null || formation.Guard.IsWithdrawn)
            write.Failed(LutraError.Unavailable, NotReady);
        else if (formation.Yields)
            write.Failed(LutraError.Unavailable, Yielding);
        else if (Replica.Replication.Backlog.IsFull)
            write.Failed(LutraError.Unavailable, DiskBacklog.Refusal);
        else
        {
            formation.IsAlone = false;
            Replica.Requests.Submit(write);
        }
    }

    private void Submit(ClientRead read)
    {
        if (Shutdown.HasBegun)
            read.Failed(LutraError.Stopped, "The node is stopping.");
        else if (Replica is null || formation.Guard.IsWithdrawn)
            read.Failed(LutraError.Unavailable, NotReady);
        else if (Replica.Replication.Backlog.IsFull)
            read.Failed(LutraError.Unavailable, DiskBacklog.Refusal);
        else
            Replica.Requests.Submit(read);
    }

    private void Submit(ClientLeaseRequest question)
    {
        if (Shutdown.HasBegun)
            question.Answered(new LeaseAnswer(LutraError.Stopped, "The node is stopping.", 0, 0));
        else if (Replica is null || formation.Guard.IsWithdrawn)
            question.Answered(new LeaseAnswer(LutraError.Unavailable, NotReady, 0, 0));
        else
            Replica.Requests.Submit(question);
    }

    private void Submit(ClientMemberChange change)
    {
        if (Shutdown.HasBegun)
            change.Answered(MemberChangeOutcome.Refuse(LutraError.Stopped, "The node is stopping. Nothing was changed."));
        else if (Replica is null || formation.Guard.IsWithdrawn)
            change.Answered(MemberChangeOutcome.AskAgain(NotReady));
        else if (formation.Yields)
            change.Answered(MemberChangeOutcome.AskAgain(Yielding));
        else
        {
            formation.IsAlone = false;
            Replica.Requests.Submit(change);
        }
    }

    IReadOnlyList<MemberEvidence> IPeerEvents.Evidence => formation.Guard.Evidence;

    PeerRefusal? IPeerEvents.Validate(Hello hello) =>
        FeatureLevels.Validate(hello, Replica?.Keyspace.FeatureLevel ?? 0) is { } tooOld
            ? new PeerRefusal(RefusalCause.Other, tooOld)
            : formation.Guard.Validate(hello);

    void IPeerEvents.Refused(Hello peer, PeerRefusal refusal, bool byPeer) => formation.Refused(peer, refusal, byPeer);

    void IPeerEvents.HelloReceived(Hello hello, string? address)
    {
        loopOnly.Check();
        formation.HelloReceived(hello, address);
        Replica?.HelloReceived(hello.Node);
    }

    void IPeerEvents.FoundSelf(string address) => formation.FoundSelf(address);

    void IPeerEvents.FoundCopy(Hello copy, string address) => formation.Guard.FoundCopy(copy, address);

    void IPeerEvents.Received(NodeId from, PeerFrame frame)
    {
        loopOnly.Check();
        if (frame is FormationFrame { Message: JoinRequest asked } && Replica is not null
            && peers.HelloOf(from) is { Stage: FormationStage.Fresh } hello && hello.BaseState == 0)
            OnJoinRequest(asked, hello, Replica);
        else if (frame is FormationFrame other)
            formation.Receive(from, other.Message);
        else if (frame is ReportFrame report)
            context.ReportReceived?.Invoke(from, report);
        else if (frame is EvidenceFrame evidence)
            formation.Guard.Receive(evidence);
        else if (formation.Guard.Admits(frame) && Repair?.Receive(from, frame) != true)
            PassToReplica(from, frame);
    }

    private void OnJoinRequest(JoinRequest asked, Hello hello, RunningReplica replica)
    {
        if (formation.RefusesJoining(hello, peers, replica.Storage) || formation.NeverMemberUpTo(asked, replica.Raft) is not { } asOf)
            return;
        Submit(new NodeAdmission(hello, peers)
        {
            Change = new AdmitNode(hello.Node, hello.Label, hello.LabelGiven, hello.PeerAddress, hello.ClientAddress, asOf),
            DeadlineMillis = context.Clock.NowMillis + options.RequestTimeoutMillis,
        });
    }

    private void PassToReplica(NodeId from, PeerFrame frame)
    {
        try
        {
            Replica?.Receive(from, frame);
        }
        catch (InvariantBrokenException broken) when (broken.IsCommittedEntryContradicted)
        {
            formation.Guard.Newer.Contradicted(broken);
        }
    }

    void IPeerEvents.Lost(NodeId peer)
    {
        loopOnly.Check();
        formation.Lost(peer);
        Replica?.Lost(peer);
    }

    void IPeerEvents.PeerDied(NodeId peer) => Replica?.Raft.PeerDied(peer);

    void IPeerEvents.Unreachable(string address, string reason) => formation.Unreachable(address, reason);

    void IPeerEvents.Rejected(string remote, string reason) =>
        context.Log(
            NodeEventLevel.Warning, $"Closed the connection with {remote}: {Handshake.WithAdvice(reason, options.Names)}");

    /// <summary>Called when the loop no longer steps: refuses waiting and later inputs.</summary>
    public void Dispose()
    {
        lifetime = Lifetime.Disposed;
        using (StageOnly.Enter(Name))
        using (context.Teardown)
            peers.Close();
    }

    private void Offer()
    {
        if (lifetime == Lifetime.Started)
            context.Scheduler.Offer(this);
    }

    private void Offer(Action action)
    {
        inbox.Post(new ActionInput(action));
        Offer();
    }

    private static void Refuse(LoopInput? first)
    {
        for (var input = first; input is not null;)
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
        Replica?.Tick(nowMillis);
        formation.Replaced.Tick(isDiskShort: Replica is { Maintenance.Space.HasDiskRoom: false });
        Repair?.Tick(nowMillis);
        Shutdown.Tick(nowMillis);
    }

    private RunningReplica CreateReplica(ReplicaIdentity identity) =>
        new(new ReplicaContext(context, options, identity, peers, Metrics, Post, Offer), formation, Pauses, TryRepair);

    private void BeginRepair(DamagedFileException damage)
    {
        if (!Shutdown.HasBegun)
            opener.BeginRepair(damage);
    }
}
