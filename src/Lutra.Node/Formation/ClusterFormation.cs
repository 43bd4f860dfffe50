using System.Collections.Immutable;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation;

/// <summary>
/// The protocol by which a node comes to belong to a cluster, as a state machine without clock, disk or network. A node joins an existing
/// cluster (<see cref="ClusterJoining"/>) or creates one (<see cref="ClusterCreation"/>); from then on it informs other nodes
/// (<see cref="MemberAnnouncements"/>).
/// </summary>
internal sealed class ClusterFormation
{
    /// <summary>The interval for repeating messages that may be lost.</summary>
    public const int RepeatMs = 250;

    // How long clients are held while the host objects to a new cluster. It does so until it has seen the backup.
    private const int PatienceMs = 2000;

    private readonly FormationState state;
    private readonly ClusterCreation creation;
    private readonly ClusterJoining joining;
    private readonly MemberAnnouncements announcements;
    private readonly List<FormationSend> sends = [];

    private FormationRecord? pending;
    private bool pendingTaken;
    private long repeatAtMs;
    private long? firstTickMs;

    /// <param name="record">The record on disk.</param>
    /// <param name="random">For cluster and member ids; must be cryptographic in a real process.</param>
    public ClusterFormation(LocalNode self, FormationRecord record, Random random)
    {
        state = new FormationState(self, record);
        Members = new ClusterMembers(self);
        creation = new ClusterCreation(state, random, Send);
        joining = new ClusterJoining(state);
        announcements = new MemberAnnouncements(Members, state, Send);
        if (record is Begun begun)
            Members.Begin(begun);
        Decide();
    }

    public ClusterMembers Members { get; }

    public FormationStage Stage => state.Record switch
    {
        Fresh => FormationStage.Fresh,
        Proposed => FormationStage.Drafted,
        _ => IsAlone ? FormationStage.Alone : FormationStage.Begun,
    };

    /// <summary>
    /// Set by the caller while the node is in an unused cluster of its own. It then joins any cluster that adds it. The caller must refuse
    /// requests once <see cref="Yields"/> is set.
    /// </summary>
    public bool IsAlone { get; set; }

    /// <summary>The node is giving up its own cluster.</summary>
    public bool Yields => pending is Begun { DiscardsData: true };

    /// <summary>The node belongs to another cluster on disk than the one it opened, and must be opened again.</summary>
    public bool HasYielded => state.Record is Begun { DiscardsData: true };

    /// <summary>Null while the node waits. Final once set.</summary>
    public FormationOutcome? Outcome { get; private set; }

    /// <summary>The configured addresses to dial until there is a configuration.</summary>
    public IReadOnlyList<string> Targets => [.. state.Others.Select(configured => configured.Address)];

    /// <summary>What the node is waiting for, one line each; empty once there is an outcome.</summary>
    public ImmutableArray<string> Waiting => Outcome is not null ? []
        : joining.Found is var (found, address) ? [joining.WaitingLine(found, address)]
        : joining.Ambiguity is { } ambiguity ? [ambiguity]
        : (state.Resolved.IsSettled || creation.Call is not null) && !ListsMember && creation.Objection is { } objection ? [objection]
        : FormationText.WaitingLines(state);

    /// <inheritdoc cref="ClusterJoining.Intended"/>
    public ClusterId? Intended => IsMember ? null : joining.Intended;

    /// <summary>The node lists no other, and creates its cluster within a second unless a member of an existing one calls.</summary>
    public bool IsAboutToCreate =>
        Outcome is null && state.Self is { Join: false, AutoMembership: false } && !state.Others.Any() && creation.Call is null
        && (creation.ObjectionOfHost is null || state.ListenedMs < PatienceMs);

    private bool ListsMember => state.Others.Any(configured => configured.Hello is { HasBegun: true });

    private bool IsMember => state.Record is Begun;

    /// <summary>A peer sent its hello, the first or a changed one.</summary>
    /// <param name="address">The dialled address; null if the peer dialled.</param>
    public void HelloReceived(string? address, Hello hello)
    {
        if (hello.Node == state.Self.Node)
        {
            if (address is not null)
                FoundSelf(address);
            return;
        }

        if (!state.HelloReceived(address, hello))
            return;
        if (!IsMember || announcements.IsNeededBy(hello))
            SendState(hello.Node);
        Decide();
    }

    /// <summary>This node answered at <paramref name="address"/>.</summary>
    public void FoundSelf(string address)
    {
        state.FoundSelf(address);
        Decide();
    }

    /// <summary>The handshake with the sender of a hello failed.</summary>
    public void Refused(Hello hello)
    {
        if (!IsMember && FormationState.IsCall(hello))
            state.Called(hello);
    }

    /// <summary>A peer at <paramref name="host"/> failed the handshake before its hello, as with another CA or without TLS.</summary>
    public void CalledByUnidentified(string host) => state.UnidentifiedCaller = (host, state.ListenedMs);

    public void Unreachable(string address, string reason)
    {
        if (state.ConfiguredPeers.Find(configured => configured.Address == address) is { } configured)
            configured.Problem = reason;
    }

    /// <summary>The connection to <paramref name="node"/> ended. Its earlier messages no longer count.</summary>
    public void Lost(NodeId node) => state.Peers.Remove(node);

    public void Receive(NodeId from, FormationMessage message)
    {
        if (!state.Peers.TryGetValue(from, out var peer))
            return;
        switch (message)
        {
            case PeerView peerView: peer.PeerView = peerView; break;
            case ProposalOffer offer: peer.Offer = offer.ClusterProposal; break;
            case ProposalAccepted accepted: peer.Accepted = accepted.Ballot; break;
            case ClusterAnnouncement announcement: peer.Announced = announcement; break;
            case JoinRefused refused: joining.Refusal = refused.Reason; break;
            case JoinRequest: break; // Handled by the node's loop, which can add members.
            default: throw new System.Diagnostics.UnreachableException($"Unexpected value: {message}");
        }

        if (IsMember && message is ClusterAnnouncement reported)
            ReceiveAsMember(reported);
        else if (IsMember)
            SendState(from);
        else if (state.Record is Proposed { ClusterProposal: var proposal } && pending is null && message is ProposalOffer && peer.Offer!.Equals(proposal))
            Send(from, new ProposalAccepted(proposal.Ballot));
        Decide();
    }

    /// <summary>A configuration was committed.</summary>
    public void Committed(LogIndex at, Configuration members)
    {
        if (Members.Commit(at, members))
            announcements.MembersCommitted();
    }

    /// <param name="nowMs">A monotonic clock.</param>
    public void Tick(long nowMs)
    {
        state.ListenedMs = nowMs - (firstTickMs ??= nowMs);
        Decide();
        if (nowMs < repeatAtMs)
            return;
        repeatAtMs = nowMs + RepeatMs;
        if (IsMember)
        {
            announcements.InformLaggingMembers();
            return;
        }

        creation.RepeatView();
        Decide();
        if (pending is null)
            creation.OfferAgain();
        if (Outcome is null && pending is null)
            Join(nowMs);
    }

    /// <summary>The record of an earlier output is durable.</summary>
    public void Persisted(FormationRecord durable)
    {
        if (!pendingTaken || durable != pending)
            throw new InvalidOperationException("The persisted formation state differs from the submitted one.");
        CoveragePoints.FormationRecordDurable.Hit();
        state.Record = durable;
        (pending, pendingTaken) = (null, false);
        if (durable is Proposed { ClusterProposal.Ballot: var ballot } && ballot.Proposer != state.Self.Node)
            Send(ballot.Proposer, new ProposalAccepted(ballot));
        if (durable is Begun begun)
        {
            Members.Begin(begun);
            foreach (var (node, peer) in state.Peers)
            {
                if (peer.Announced is null)
                    SendState(node);
            }
        }

        Decide();
        if (pending is null)
            creation.OfferAgain();
    }

    /// <summary>The work since the last call.</summary>
    public FormationOutput TakeOutput()
    {
        var output = new FormationOutput(pendingTaken ? null : pending, [.. sends]);
        pendingTaken = pending is not null;
        sends.Clear();
        return output;
    }

    // The rules only look at the current state, so lost, late or duplicate messages delay a rule but never change the result. Joining an
    // existing cluster has priority over creating one.
    private void Decide()
    {
        if (Outcome is not null || pending is not null)
            return;
        if (state.Record is Begun begun)
        {
            Outcome = new ClusterFound(begun.ClusterProposal.Cluster, begun.ClusterProposal.Configuration);
            return;
        }

        pending = joining.Next();
        if (pending is not null)
            return;
        creation.SendView();
        pending = creation.Next();
    }

    private void Join(long nowMs)
    {
        if (joining.Stop(nowMs) is { } stop)
            Outcome = stop;
        else if (joining.Ask(nowMs) is var (member, request))
            Send(member, request);
    }

    private void ReceiveAsMember(ClusterAnnouncement announcement)
    {
        if (announcement.ClusterProposal.Cluster == Members.Cluster)
            Members.Report(announcement);
        else if (IsAlone && pending is null && announcement.MemberOf(state.Self.Node) is not null)
        {
            CoveragePoints.YieldedToCluster.Hit();
            pending = new Begun(announcement.ClusterProposal, announcement.At, DiscardsData: true);
        }
    }

    private void Send(NodeId to, FormationMessage message) => sends.Add(new FormationSend(to, message));

    private void SendState(NodeId to) => Send(to, IsMember ? Members.Committed! : creation.View);
}
