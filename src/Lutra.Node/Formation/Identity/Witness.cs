using Lutra.Node.Peers;
using Lutra.Node.Peers.Links;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;

namespace Lutra.Node.Formation.Identity;

/// <summary>
/// Collects, stores and spreads evidence of what each member's directory contains, and checks this node against the evidence of the others.
/// docs/design/decisions/identity.md has the argument. Loop only.
/// </summary>
internal sealed class Witness
{
    private const long SendIntervalMs = 1000;
    // Also the interval at which unchanged evidence is sent again, for peers that did not know all members yet.
    private const long SaveIntervalMs = 10_000;
    private const long Unsaved = -1;

    private readonly NodeId self;
    private readonly ClusterMembers members;
    private readonly EvidenceFile file;
    private readonly Action<Action> onLoop;
    private readonly EvidenceTable table = new();
    private RaftNode? raft;
    private Func<Term> durableTerm = () => default;
    private bool isAnnounced;
    private bool isUrgent;
    private string? savedVerdict;
    private (long Version, long AtMs) sent;
    private (long Version, long AtMs) saved;

    public Witness(NodeIdentity identity, ulong run, ClusterMembers members, EvidenceFile file, Action<Action> onLoop)
    {
        self = identity.Node;
        (this.members, this.file, this.onLoop) = (members, file, onLoop);
        var stored = file.Load();
        Own = new SelfCheck(identity, stored);
        Start = new NodeStart(Math.Max(identity.Boots, Own.Starts.Next), run);
        savedVerdict = Own.Verdict;
        foreach (var member in stored?.Members ?? [])
            table.Merge(member);
        // A copy that has no history must not begin a new one at each start.
        if (stored is null)
            (saved.Version, isUrgent) = (Unsaved, true);
    }

    public SelfCheck Own { get; }

    /// <summary>This process, as the other members know it.</summary>
    public NodeStart Start { get; private set; }

    /// <inheritdoc cref="IPeerEvents.Evidence"/>
    public IReadOnlyList<MemberEvidence> Evidence
    {
        get
        {
            Observe();
            return [.. table.All];
        }
    }

    private bool HasOtherMembers => members.Current.Members.Length > 1;

    public void LogOpened(RaftNode opened, Func<Term> termOnDisk)
    {
        (raft, durableTerm) = (opened, termOnDisk);
        Own.CheckLog(opened.Term, opened.Last.Index);
    }

    /// <summary>Checks this node against the evidence of a member of <paramref name="cluster"/>.</summary>
    /// <param name="cluster">Null if the sender has kept its evidence, but its identity is from before it joined.</param>
    public void Check(IReadOnlyList<MemberEvidence> evidence, ClusterId? cluster)
    {
        if (!Own.Receive(evidence))
            return;
        // A copy from before the node joined has no log of that cluster.
        if (cluster is not null && cluster != members.Cluster)
            Own.CheckLog(default, default);
        else if (raft is not null)
            Own.CheckLog(raft.Term, raft.Last.Index);
    }

    /// <summary>
    /// Whether this node works with a leader, although the sender of a hello knows a state that its directory lacks. False if the sender
    /// knows newer members, because those may be another majority.
    /// </summary>
    public bool IsAccusedWhileServing(Hello hello) => isAnnounced && Own.Verdict is null && raft is { Leader: not null }
        && hello.ConfigurationIndex <= raft.ConfigurationIndex
        && hello.Cluster == members.Cluster && Own.IsContradictedBy(hello.Evidence, raft.Term, raft.Last.Index);

    /// <summary>Adopts the evidence of an accepted peer about the other members.</summary>
    public void Merge(IReadOnlyList<MemberEvidence> evidence)
    {
        // A copy that never catches up must not accuse the others of lacking what it lacks too.
        if (Own.Verdict is not null)
            return;
        foreach (var member in evidence.Where(member => member.Node != self && members.IsMember(member.Node)))
            isUrgent |= table.Merge(member);
    }

    /// <summary>Gives this start a number after those that the directory has missed. No peer may be connected.</summary>
    public void SkipMissingStarts()
    {
        var before = Start;
        Start = Own.SkipMissingStarts(before);
        isAnnounced &= Start == before;
    }

    /// <summary>Makes the next flush send and save the evidence, because a node stops and its directory may be replaced.</summary>
    public void Hasten() => isUrgent = true;

    public void Tick()
    {
        if (raft is null)
            return;
        table.KeepOnly(raft.Configuration);
        Observe();
    }

    /// <summary>Called after each batch of inputs, before consensus sends anything.</summary>
    public void Flush(PeerConnections peers, long nowMs)
    {
        if (savedVerdict != Own.Verdict)
            Save(nowMs);
        if (Own.Verdict is not null || !HasOtherMembers)
            return;
        if (!isAnnounced && raft?.Leader is not null && !Own.Starts.Starts.Contains(Start))
            (Own.Starts, saved.Version, isUrgent) = (Own.Starts.With(Start), Unsaved, true);
        if (isUrgent)
            Observe();
        if (isUrgent || nowMs - sent.AtMs >= (sent.Version == table.Version ? SaveIntervalMs : SendIntervalMs))
            Send(peers, nowMs);
        if (saved.Version != table.Version && (isUrgent || nowMs - saved.AtMs >= SaveIntervalMs))
            Save(nowMs);
        isUrgent = false;
    }

    private void Observe()
    {
        if (raft?.Role == RoleName.Leader)
            table.MergeAcknowledgements(raft.Status);
        if (isAnnounced && Own.Verdict is null)
            table.Merge(new MemberEvidence(self, Start, durableTerm(), raft!.Commit < raft.Durable ? raft.Commit : raft.Durable));
    }

    private void Send(PeerConnections peers, long nowMs)
    {
        var frame = new EvidenceFrame(Evidence);
        sent = (table.Version, nowMs);
        foreach (var peer in peers.Hellos)
            peers.Send(peer.Node, frame);
    }

    private void Save(long nowMs)
    {
        (saved, savedVerdict) = ((table.Version, nowMs), Own.Verdict);
        var evidence = new StoredEvidence(Own.Starts, [.. table.All.Where(member => member.Node != self)], Own.Verdict, Own.Waived);
        file.Save(evidence, isDurable => onLoop(() => Saved(isDurable, hasStart: evidence.Starts.Starts.Contains(Start))));
    }

    // A start is announced only once it is durable. Otherwise the directory could forget it in a crash, and be taken for a copy.
    private void Saved(bool isDurable, bool hasStart)
    {
        if (!isDurable)
            saved.Version = Unsaved;
        else if (hasStart && !isAnnounced)
            (isAnnounced, isUrgent) = (true, true);
    }
}
