using System.Collections.Immutable;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Node.Replica.Members;
using Lutra.Raft;

namespace Lutra.Node.Replica.Loop;

/// <summary>
/// Runs the cluster formation: stores its records, sends its messages, and keeps connections to the members. Loop only.
/// </summary>
internal sealed class FormationDriver : IDisposable
{
    private const long WaitingStandsMillis = 1000;

    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly IdentityFile identity;
    private readonly PeerAddress peerAddress;
    private readonly PeerAddress clientAddress;
    private readonly ClusterFormation formation;
    private readonly Action<Action> onLoop;
    private readonly ulong run;
    private readonly string[] listed;
    private OpenedLog opened;
    private bool isStopping;
    private bool wantsToStop;
    private bool hasFoundLeader;
    private ImmutableArray<Member> dialledReported = [];
    private ImmutableArray<PeerTarget> dialledSurveyed = [];
    private (FormationStage, LogIndex, ClusterId?, string?, DirectorySummary?) announced;
    private string[] newcomers = [];
    private bool havePeersChanged;
    private ImmutableArray<string> loggedWaiting = [];
    private ImmutableArray<string> currentWaiting = [];
    private long waitingSinceMillis;
    private string? unidentifiedCaller;

    private FormationDriver(NodeContext context, LutraNodeOptions options, IdentityFile identity, ulong run, Action<Action> onLoop)
    {
        this.context = context;
        this.run = run;
        this.options = options;
        this.identity = identity;
        this.onLoop = onLoop;
        var errors = new List<string>();
        peerAddress = AddressOf(options.EffectivePeerAddress);
        clientAddress = AddressOf(options.Address);
        Urls = options.Urls is { } urls ? new OwnUrls(urls) : null;
        var list = PeerListParser.Parse(options.Peers, options.Names, identity.Current.Label, peerAddress, errors)
            ?? throw new ArgumentException(string.Join(Environment.NewLine, errors));
        var self = new LocalNode(
            identity.Current.Node, identity.Current.Label, peerAddress.ToString(), clientAddress.ToString(), list, options.Join, options.LabelGiven)
        {
            WallMillis = () => context.Clock.WallMillis,
            BaseState = identity.Current.BaseState,
            AutoMembership = options.AutoMembership,
            Names = options.Names,
            Attributes = Urls?.Attributes ?? "",
            CreateCluster = options.CreateCluster,
            Objection = context.ObjectionToCreating,
            CanBeCalled = options.ListenForPeers || options.IsServedToPeers || !list.IsEmpty,
        };
        listed = [.. list.Entries.Select(entry => entry.ToString())];
        formation = new ClusterFormation(self, identity.Current.Formation, context.Random);
        Guard = new IdentityGuard(context, options, identity.Current, run, Members, onLoop);
        Replaced = new ReplacedData(context.Files, context.Scheduler, line => context.Log(NodeEventLevel.Warning, line));
        announced = Announcement;
    }

    public IdentityGuard Guard { get; }

    public ReplacedData Replaced { get; }

    /// <summary>Null unless the node runs with etcd's options.</summary>
    public OwnUrls? Urls { get; }

    /// <inheritdoc cref="ClusterFormation.IsAboutToCreate"/>
    public bool IsAboutToCreate => formation.IsAboutToCreate;

    public NodeIdentity Identity => identity.Current;

    public ClusterMembers Members => formation.Members;

    /// <summary>The cluster, once this node belongs to one.</summary>
    public ClusterFound? Begun => formation.Outcome as ClusterFound;

    /// <summary>What this node is waiting for, in words.</summary>
    public ImmutableArray<string> Waiting => formation.Waiting is { IsEmpty: false } waiting && context.ListenWarning is { } warning
        ? waiting.Add(warning)
        : formation.Waiting;

    /// <summary>Why requests cannot be served yet.</summary>
    public string NotReady => $"This node does not belong to a cluster yet. {string.Join(" ", Waiting)} Nothing was changed.";

    public Hello Hello => new(
        PeerProtocol.Min, PeerProtocol.Max, options.ClusterName, Members.Cluster, Identity.Node, null, Identity.Label.Text, options.LabelGiven,
        Guard.Start.Boots, Urls?.PeerAddress ?? peerAddress.ToString(), clientAddress.ToString(), formation.Stage, listed,
        Members.KnownUpTo)
    {
        BaseState = Identity.BaseState,
        Opened = opened,
        Run = run,
        Summary = Guard.Question,
        AutoMembership = options.AutoMembership,
        IsStopping = isStopping,
        WantsToStop = wantsToStop,
        LeaderPriority = (sbyte)options.LeaderPriority,
        Intended = formation.Intended,
        Attributes = Urls?.Attributes ?? "",
        ConfiguredAddress = Urls?.ConfiguredAddress,
        JoinsUnderAnyName = Urls is not null && options.Join && formation.Stage == FormationStage.Fresh,
    };

    /// <summary>The parts of the hello that the formation changes.</summary>
    private (FormationStage, LogIndex, ClusterId?, string?, DirectorySummary?) Announcement =>
        (formation.Stage, Members.KnownUpTo, formation.Intended, Urls?.Attributes, Guard.Question);

    /// <param name="run">A random number of this process.</param>
    /// <param name="onLoop">Runs an action on the loop.</param>
    public static FormationDriver Open(NodeContext context, LutraNodeOptions options, ulong run, Action<Action> onLoop)
    {
        var identity = IdentityFile.Open(
            context.Files, Label.Parse(options.Label), options.ClusterName, context.Random, context.Clock.WallMillis, options.Names);
        try
        {
            return new FormationDriver(context, options, identity, run, onLoop);
        }
        catch
        {
            identity.Dispose();
            throw;
        }
    }

    /// <summary>The log was opened: tells the peers what it contains.</summary>
    public void LogOpened(OpenedLog log, PeerConnections peers)
    {
        // Zeros would mean that it is not open yet, and hide a log that was deleted.
        opened = log == default ? log with { Term = new Term(1) } : log;
        peers.SetHello(Hello);
    }

    /// <summary>Tells the peers that this node wants to stop. False while they need it for a majority.</summary>
    public bool AskToStop(PeerConnections peers)
    {
        if (!wantsToStop)
        {
            wantsToStop = true;
            peers.SetHello(Hello);
        }

        return !StopOrder.MustStay(Members.Current, Hello, peers.HelloOf);
    }

    public void AnnounceShutdown(PeerConnections peers)
    {
        isStopping = true;
        Guard.AnnounceShutdown();
        peers.SetHello(Hello);
    }

    /// <summary>
    /// Ends a node whose identity the cluster does not accept. With automatic membership it restarts as a new node, unless it lists no other
    /// node and would create a cluster of its own.
    /// </summary>
    public void Leave(string reason)
    {
        if (!options.AutoMembership || formation.Targets.Count == 0 || (Begun is null && Identity.BaseState != 0))
        {
            context.Failed(new LutraException(LutraError.Stopped, reason));
            return;
        }

        identity.MarkRemoved();
        context.Failed(YieldedException.Removed());
    }

    /// <summary>The addresses to dial before there is a configuration.</summary>
    public IReadOnlyList<PeerTarget> Targets => [.. formation.Targets.Select(address => new PeerTarget(address, null))];

    /// <summary>The node is in a cluster of its own in which nothing was done.</summary>
    public bool IsAlone
    {
        get => formation.IsAlone;
        set => formation.IsAlone = value && !options.CreateCluster;
    }

    public bool Yields => formation.Yields || formation.HasYielded;

    /// <summary>Called after each batch of inputs: takes over members and leader from consensus.</summary>
    public void Follow(RaftNode raft, PeerConnections peers)
    {
        var committed = raft.CommittedConfiguration;
        formation.Committed(committed.Index, committed.Configuration);

        // Until the log names the leader as a member, the only connection to it may be one that the search for a leader has opened.
        var isLeaderMember = raft.Leader is { } leader && raft.Configuration.MemberOf(leader) is not null;
        if (!FindNewcomers(peers) && ReferenceEquals(Members.Current, raft.Configuration) && hasFoundLeader == isLeaderMember)
            return;
        Members.Change(raft.Configuration);
        Urls?.Follow(raft.Configuration, Identity.Node);
        hasFoundLeader = isLeaderMember;
        Retarget(peers);
    }

    /// <summary>Notes the addresses that empty nodes advertise, at which they must answer. True if these have changed.</summary>
    private bool FindNewcomers(PeerConnections peers)
    {
        if (!havePeersChanged || !options.AutoMembership)
            return false;
        havePeersChanged = false;
        var before = newcomers;
        newcomers =
        [
            .. peers.Hellos.Where(hello => hello.MayJoin(Members.Cluster) && FormationText.ProblemOf(hello) is null)
                .Select(hello => hello.PeerAddress),
        ];
        return !newcomers.SequenceEqual(before);
    }

    /// <summary>
    /// Keeps connections to all members. Without a leader among them it also tries the configured addresses, since all members may have
    /// moved, and newer members that others reported.
    /// </summary>
    private void Retarget(PeerConnections peers)
    {
        (dialledReported, dialledSurveyed) = (Members.Reported, Guard.Surveyed);
        var targets = Members.Current.Members.Where(member => member.Node != Identity.Node)
            .SelectMany(member => OwnUrls.AddressesOf(member).Select(address => new PeerTarget(address, member.Node))).ToList();
        // A node that lost its data must hear from the cluster, even from members that it does not list, and also after its former
        // member was removed. Otherwise it would create a second cluster.
        if (options.AutoMembership)
            targets.AddRange([.. targets.Select(target => target.Address).Union(formation.Targets, StringComparer.Ordinal).Select(address => new PeerTarget(address, null))]);
        if (!hasFoundLeader)
        {
            // A newer member at the same address replaces the older one: a machine that lost its folder returns as another node, and may be
            // the leader.
            var later = dialledReported.Where(member => member.Node != Identity.Node).Select(member => new PeerTarget(member.PeerAddress, member.Node)).ToArray();
            targets.RemoveAll(target => Array.Exists(later, other => other.Address == target.Address));
            targets.AddRange(later);
            // Any node may answer there, not only the one that did before.
            targets.AddRange(formation.Targets.Select(address => new PeerTarget(address, null)));
        }

        targets.AddRange(newcomers.Select(address => new PeerTarget(address, null)));
        targets.AddRange(dialledSurveyed);

        // A listed address that is no member's is usually just outdated, but a node of another cluster there must be reported.
        string[] undialled = [.. formation.Targets.Except(targets.Select(target => target.Address), StringComparer.Ordinal)];
        targets.AddRange(undialled.Select(address => new PeerTarget(address, null, IsProbe: true)));
        peers.SetTargets(targets);
    }

    /// <summary>
    /// Refuses the request of a node with another cluster name, which may only take a place that was added for it, and with automatic
    /// membership that of a node which runs elsewhere than it says. Then the <see cref="JoinRule"/> decides.
    /// </summary>
    public bool RefusesJoining(Hello joining, PeerConnections peers, ReplicaStorage storage)
    {
        var reason = joining.ClusterName != options.ClusterName
            ? $"No member was added for {joining.PeerAddress}, and the cluster is named '{options.ClusterName}'."
            : options.AutoMembership && !peers.IsAtItsAddress(joining)
                ? $"The node has not answered at {joining.PeerAddress}, the address that it advertises."
                : JoinRule.RefusalOf(joining.PeerAddress, context, options, storage);
        if (reason is null)
            return false;
        peers.Send(joining.Node, new FormationFrame(new JoinRefused(reason)));
        return true;
    }

    /// <summary>
    /// The log index up to which a joining node was certainly never a member. Null if it knows other members than this node; it then
    /// receives them and asks again.
    /// </summary>
    public LogIndex? NeverMemberUpTo(JoinRequest asked, RaftNode raft)
    {
        if (asked.KnownAt != Members.CommittedAt)
            return null;
        return raft.ConfigurationIndex > Members.CommittedAt ? Members.CommittedAt : raft.Commit;
    }

    public void Refused(Hello peer, PeerRefusal refusal, bool byPeer)
    {
        Guard.Refused(peer, refusal, byPeer);
        formation.Refused(peer);
    }

    public void HelloReceived(Hello hello, string? address)
    {
        havePeersChanged = true;
        Guard.HelloReceived(hello);
        formation.HelloReceived(address, hello);
    }

    public void FoundSelf(string address) => formation.FoundSelf(address);

    public void Receive(NodeId from, FormationMessage message) => formation.Receive(from, message);

    public void Lost(NodeId peer)
    {
        havePeersChanged = true;
        Guard.Lost(peer);
        formation.Lost(peer);
    }

    public void Unreachable(string address, string reason) => formation.Unreachable(address, Handshake.WithAdvice(reason, options.Names));

    /// <summary>A peer at <paramref name="host"/> failed the handshake before its hello. Thread-safe.</summary>
    public void CalledByUnidentified(string host) => Volatile.Write(ref unidentifiedCaller, host);

    public void Tick(long nowMillis)
    {
        if (Interlocked.Exchange(ref unidentifiedCaller, null) is { } host)
            formation.CalledByUnidentified(host);
        formation.Tick(nowMillis);
        LogWaiting(nowMillis);
        if (Guard.Newer is { IsDetected: true, StartsOver: true })
            Leave(Guard.Newer.Message);
    }

    /// <summary>Carries out the output of the cluster formation.</summary>
    public void Flush(PeerConnections peers)
    {
        while (formation.TakeOutput() is { IsEmpty: false } output)
        {
            foreach (var send in output.Sends)
                peers.Send(send.To, new FormationFrame(send.Message));
            if (output.Persist is { } record)
                Persist(record);
        }

        if (announced != Announcement)
        {
            announced = Announcement;
            peers.SetHello(Hello);
        }

        if ((!hasFoundLeader && dialledReported != Members.Reported) || dialledSurveyed != Guard.Surveyed)
            Retarget(peers);
        ReportOutcome();
    }

    /// <summary>The node gave up its own cluster and must be opened again.</summary>
    public bool HasYielded => formation.HasYielded;

    public void Dispose() => identity.Dispose();

    private static PeerAddress AddressOf(string text) =>
        PeerAddress.TryParse(text, out var fault) ?? throw new ArgumentException($"The address \"{text}\" cannot be used: {fault}.");

    private void Persist(FormationRecord record) => identity.Save(record, failure => onLoop(() =>
    {
        if (failure is not null)
            context.Failed(failure);
        else
            formation.Persisted(record);
    }));

    private void ReportOutcome()
    {
        if (formation.Outcome is CannotJoin stop)
            Leave(stop.Message);
    }

    /// <summary>Logs what the node waits for once it has not changed for a second, because it changes quickly while nodes start.</summary>
    private void LogWaiting(long nowMillis)
    {
        var waiting = formation.Waiting;
        if (!waiting.SequenceEqual(currentWaiting))
        {
            currentWaiting = waiting;
            waitingSinceMillis = nowMillis;
        }

        if (nowMillis - waitingSinceMillis < WaitingStandsMillis || waiting.SequenceEqual(loggedWaiting))
            return;
        loggedWaiting = waiting;
        foreach (var line in waiting)
            context.Log(NodeEventLevel.Information, line);
    }
}
