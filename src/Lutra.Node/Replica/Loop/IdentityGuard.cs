using System.Collections.Immutable;
using Lutra.Node.Formation;
using Lutra.Node.Formation.Identity;
using Lutra.Node.Model;
using Lutra.Node.Model.Options;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Replica.Context;
using Lutra.Raft;

namespace Lutra.Node.Replica.Loop;

/// <summary>Keeps copies of data directories out of consensus, be they this node's or a peer's. Loop only.</summary>
internal sealed class IdentityGuard
{
    // A copy that must stop stays this long to store its verdict and to tell the other members.
    private const long LingerMillis = 1000;

    private readonly NodeContext context;
    private readonly LutraNodeOptions options;
    private readonly ClusterMembers members;
    private readonly Witness witness;
    private readonly RecentRefusals refusals;
    private RaftNode? raft;
    private Readmission? readmission;
    private bool hasWithdrawn;
    private long? stopAtMillis;

    /// <exception cref="LutraException">An earlier start has found that this directory is a clone.</exception>
    public IdentityGuard(
        NodeContext context, LutraNodeOptions options, NodeIdentity identity, ulong run, ClusterMembers members, Action<Action> onLoop)
    {
        (this.context, this.options, this.members) = (context, options, members);
        var file = new EvidenceFile(context.Files, identity.Node, context.Scheduler, Warn);
        witness = new Witness(identity, run, members, file, onLoop);
        Newer = new NewerCopy(options);
        refusals = new RecentRefusals(members, options.Names);
        if (witness.Own.IsClone && !options.AcceptOlderCopy)
            throw new LutraException(LutraError.Stopped, StopMessage);
        if (witness.Own.IsClone)
            witness.Own.TreatAsOlderCopy();
        if (options.AcceptOlderCopy)
            Warn($"With {AcceptOption} an older copy of a directory can cost acknowledged writes. Remove it once the cluster serves.");
    }

    public NewerCopy Newer { get; }

    /// <summary>This node runs on a copy, and accepts neither peers nor requests.</summary>
    public bool IsWithdrawn =>
        Newer.IsDetected || (witness.Own.Verdict is not null && (witness.Own.IsClone || readmission is not { IsCatchingUp: true }));

    /// <summary>Why the node is withdrawn and what to do; empty if it is not.</summary>
    public ImmutableArray<string> Waiting => Newer.IsDetected ? [Newer.Message]
        : IsWithdrawn ? [witness.Own.Verdict!, readmission?.Obstacle ?? "This node does not serve requests."] : [];

    /// <summary>The response to requests while the node is withdrawn.</summary>
    public string NotReady => $"{string.Join(' ', Waiting)} Nothing was changed.";

    /// <inheritdoc cref="Witness.Start"/>
    public NodeStart Start => witness.Start;

    /// <inheritdoc cref="MemberSurvey.Question"/>
    public DirectorySummary? Question => readmission?.Survey?.Question;

    /// <inheritdoc cref="MemberSurvey.Targets"/>
    public ImmutableArray<PeerTarget> Surveyed => readmission?.Survey?.Targets ?? [];

    /// <summary>Empty for a withdrawn node, whose knowledge may come from a history that the cluster never had.</summary>
    public IReadOnlyList<MemberEvidence> Evidence => IsWithdrawn ? [] : witness.Evidence;

    /// <inheritdoc cref="RecentRefusals.Reports"/>
    public ImmutableArray<RefusalReport> Refusals => refusals.Reports;

    private string AcceptOption => options.Names[OptionTable.AcceptOlderCopy];

    // Without a log there is nothing to compare, and a sole voter would go on committing while it waits.
    private bool CanCatchUp => !witness.Own.IsClone && raft is not null && !MemberSurvey.IsOnlyVoter(raft.Configuration, raft.Id);

    private string StopMessage => $"{witness.Own.Verdict} {(witness.Own.IsClone ? "" : SelfCheck.ReplaceAdvice(options.Label) + " ")}"
        + (members.Cluster is null ? "" : $"If only copies remain, {AcceptOption} starts this one without the later writes.")
        + (raft is null || witness.Own.IsClone ? "" : " Stop the other members before that, and replace them afterwards.");

    // A clone is reported by the peer that has found it, so it turns the others away silently.
    private PeerRefusal? Withdrawal => Newer.IsDetected ? new(RefusalCause.Other, Newer.Message)
        : IsWithdrawn ? new(witness.Own.IsClone ? RefusalCause.Deferred : RefusalCause.SenderIsOlderCopy, witness.Own.Verdict!) : null;

    public void LogOpened(RaftNode opened, Func<Term> durableTerm)
    {
        raft = opened;
        readmission = new Readmission(context, options, opened, witness);
        if (options.AcceptOlderCopy && MemberSurvey.IsOnlyVoter(opened.Configuration, opened.Id))
            witness.Own.Acquit(acceptsLoss: false);
        witness.LogOpened(opened, durableTerm);
    }

    /// <inheritdoc cref="VoteFloor.Admits"/>
    public bool Admits(PeerFrame frame) =>
        !Newer.IsDetected && (frame is not RaftFrame { Message: var message } || readmission?.Admits(message) != false);

    /// <summary>The reason why this node and the sender must not talk, or null.</summary>
    public PeerRefusal? Validate(Hello hello)
    {
        if (Newer.IsDetected)
            return Withdrawal;
        if (hello.Cluster == members.Cluster)
            readmission?.Survey?.Met(hello);
        if (hello.Summary is { } question)
            return Answer(hello, question);
        if (witness.IsAccusedWhileServing(hello))
            return Dispute(hello);
        witness.Check(hello.Evidence, hello.Cluster);
        return Withdrawal ?? PeerValidator.Validate(hello, members);
    }

    public void HelloReceived(Hello hello)
    {
        refusals.Accepted(hello);
        if (hello.Cluster == members.Cluster)
            witness.Merge(hello.Evidence);
    }

    public void Receive(EvidenceFrame frame)
    {
        witness.Check(frame.Members, members.Cluster);
        witness.Merge(frame.Members);
    }

    public void Refused(Hello peer, PeerRefusal refusal, bool byPeer)
    {
        if (byPeer && refusal.Cause == RefusalCause.ReceiverIsClone)
            witness.Own.FoundClone(refusal.Text);
        if (byPeer && refusal.Cause == RefusalCause.ReceiverIsNewerCopy && raft is not null && witness.Own.Verdict is null)
            Newer.Disputed(peer.Node, raft, context.Clock.NowMillis);
        if (byPeer && peer.Summary is { } answer && peer.Cluster == members.Cluster)
            readmission?.Survey?.Answered(peer, answer, context.Clock.NowMillis);
        refusals.Add(peer, refusal, byPeer, context.Clock.NowMillis);
    }

    public void FoundCopy(Hello copy, string address) => refusals.AddOwnCopy(copy, address, context.Clock.NowMillis);

    public void Lost(NodeId peer)
    {
        if (members.IsMember(peer))
            witness.Hasten();
    }

    public void AnnounceShutdown() => witness.Hasten();

    public void Tick(PeerConnections peers, long nowMillis)
    {
        witness.Tick();
        refusals.Tick(nowMillis, node => members.Cluster is { } cluster && peers.HelloOf(node)?.Cluster == cluster);
        if (witness.Own.Verdict is null)
            return;
        Withdraw(peers);
        if (CanCatchUp || !IsWithdrawn)
            readmission!.Tick(nowMillis);
        else if (nowMillis >= (stopAtMillis ??= nowMillis + LingerMillis))
        {
            stopAtMillis = long.MaxValue;
            context.Failed(new LutraException(LutraError.Stopped, StopMessage));
        }
    }

    /// <inheritdoc cref="Witness.Flush"/>
    public void Flush(PeerConnections peers, long nowMillis)
    {
        Withdraw(peers);
        witness.Flush(peers, nowMillis);
    }

    private void Withdraw(PeerConnections peers)
    {
        if (!hasWithdrawn && Withdrawal is { } refusal)
        {
            CoveragePoints.CopyWithdraws.Hit();
            peers.RefuseAll(refusal);
            if (Newer.IsDetected)
            {
                peers.SetTargets([]);
                Warn(refusal.Text);
            }
            else if (CanCatchUp)
                Warn($"{refusal.Text} This node catches up once all other members have answered.");
        }

        hasWithdrawn = IsWithdrawn;
    }

    private PeerRefusal Answer(Hello copy, DirectorySummary question) =>
        new(RefusalCause.ReceiverIsOlderCopy, SelfCheck.OlderCopyMessage(copy.Label, copy.Node, "it waits for the other members"))
        {
            Answer = raft is null || witness.Own.IsClone ? null : MemberSurvey.Answer(question, raft, witness),
        };

    private PeerRefusal Dispute(Hello accuser) => new(
        RefusalCause.ReceiverIsNewerCopy,
        $"Node {accuser.Label} knows a state of node {options.Label} that the serving cluster does not have: one of them was started "
        + $"from a copy. To keep the serving cluster, replace node {accuser.Label}. To keep its writes instead, use 'lutra recover'.")
    { ShowsEvidence = true };

    private void Warn(string line) => context.Log(NodeEventLevel.Warning, line);
}
