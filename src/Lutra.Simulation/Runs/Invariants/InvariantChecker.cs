using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Storage.Files;
using Lutra.Storage.Log.Slots;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Simulation.Runs.Invariants;

/// <summary>
/// Sees all nodes and disks at once, and checks what Raft and Lutra promise after every event of every node. Keeps the first violation.
/// </summary>
internal sealed class InvariantChecker
{
    private readonly SimulatedCluster cluster;
    private readonly Supervisor supervisor;
    private readonly Action<SimulatedNode?, string> note;
    private readonly DurableEntries written = new();
    private readonly SortedDictionary<Term, NodeId> leaders = [];
    private readonly SortedDictionary<NodeId, (SimulatedNode Machine, DurableLog Disk)> disks = [];
    private readonly SortedDictionary<ulong, long> revisions = [];
    private readonly List<SimulatedNode> rolledBack = [];

    // Only for lookups.
    private readonly HashSet<ProposalId> refused = [];

    public InvariantChecker(SimulatedCluster cluster, Supervisor supervisor, Action<SimulatedNode?, string> note)
    {
        (this.cluster, this.supervisor, this.note) = (cluster, supervisor, note);
        foreach (var node in cluster.Nodes)
            Watch(node);
    }

    public CommittedLog CommittedLog { get; } = new();

    /// <summary>The invariant, the time and what is wrong; null if everything holds.</summary>
    public string? Violation { get; private set; }

    /// <summary>The highest term that has had a leader.</summary>
    public Term NewestLeaderTerm { get; private set; }

    /// <summary>Called when a node has become the leader.</summary>
    public Action? Elected { get; init; }

    public void Fail(string invariant, string what) => Violation ??= $"{invariant} at {cluster.Scheduler.Now}: {what}";

    /// <summary>Adds a node of the run, at any time.</summary>
    public void Watch(SimulatedNode node)
    {
        var watch = new NodeObserver(this, node);
        node.AfterEvent = watch.Check;
        node.Acknowledged = proposal => Acknowledged(node, proposal);
        node.Refused = proposal => Refused(node, proposal);
        node.ReadBegins = () => ReadBegins(node);
        node.DiskReplaced = () =>
        {
            supervisor.Membership.Forget(node);
            FollowDisk(node, watch);
        };
        FollowDisk(node, watch);
    }

    /// <summary>The slower checks, ten times a second of virtual time.</summary>
    public void CheckAll()
    {
        foreach (var node in cluster.Nodes)
        {
            if (node.Loop?.Replica is { } replica)
                PeriodicChecks.Check(this, node, replica);
        }
    }

    /// <summary>The final check: the core must hold everything that was committed.</summary>
    public void RequireAll(SimulatedNode node)
    {
        if (node.Loop!.Replica!.Raft.Commit < CommittedLog.Last)
            Fail("I8 no acknowledged write is lost", $"node {node.Label} has committed up to {node.Loop.Replica.Raft.Commit}, but {CommittedLog.Last} was committed before");
    }

    public void Register(NodeId id, SimulatedNode machine, DurableLog disk)
    {
        disks[id] = (machine, disk);
        supervisor.Membership.Register(id, machine);
    }

    /// <summary>A node follows another configuration than before.</summary>
    public void Follows(RaftNode raft)
    {
        var at = raft.ConfigurationIndex;
        supervisor.Membership.Observe(new LogPosition(at, raft.Log.TermAt(at) ?? Term.Zero), raft.Configuration, at <= CommittedLog.Last);
    }

    /// <summary>I1, I4, I10: a node has become the leader.</summary>
    /// <param name="before">The configuration before the event that caused this.</param>
    public void Leads(SimulatedNode node, RaftNode raft, Configuration before)
    {
        note(node, $"leads in term {raft.Term}");
        if (leaders.TryGetValue(raft.Term, out var other) && other != raft.Id)
            Fail("I1 election safety", $"node {node.Label} ({raft.Id}) leads in term {raft.Term}, which {other} led");
        leaders[raft.Term] = raft.Id;
        NewestLeaderTerm = raft.Term > NewestLeaderTerm ? raft.Term : NewestLeaderTerm;
        Elected?.Invoke();

        var due = CommittedLog.LastCommittedBefore(raft.Term);
        if (due != LogPosition.Zero && (due.Index > raft.Last.Index || (raft.Log.TermAt(due.Index) is { } held && held != due.Term)))
            Fail("I4 leader completeness", $"node {node.Label} leads in term {raft.Term} with a log up to {raft.Last}, without the committed entry {due}");

        if (!IsQuorum(before, id => VotedFor(id, raft)) && !IsQuorum(raft.Configuration, id => VotedFor(id, raft)))
            Fail("I10 votes are durable", $"node {node.Label} leads in term {raft.Term}, but the disks hold no quorum of votes for it");
    }

    /// <summary>I3, I4, I5, I10: a node's commit index passed this entry.</summary>
    /// <param name="before">The configuration before the event that caused this.</param>
    public void Committed(SimulatedNode node, RaftNode raft, LogIndex index, Configuration before)
    {
        var inMemory = index >= raft.Log.FirstInMemory;
        if (index <= CommittedLog.Last)
        {
            if (inMemory ? !CommittedLog.IsSame(raft.Log[index]) : raft.Log.TermAt(index) is { } term && term != CommittedLog.TermAt(index))
                Fail("I5 state machine safety",
                    $"node {node.Label} commits an entry at {index} that differs from the one committed earlier");
            return;
        }

        if (!inMemory || index != CommittedLog.Last.Next)
        {
            Fail("I5 state machine safety", $"node {node.Label} commits {index}, but nobody committed {CommittedLog.Last.Next} yet");
            return;
        }

        var entry = raft.Log[index];
        // An offer was made in the committed configuration, but the follower may have received a later one since.
        var offeredIn = raft.Role == RoleName.Leader ? null : supervisor.Membership.Newest;
        bool IsDurableIn(Configuration? members) => members is not null && IsQuorum(members, id => HoldsDurably(id, entry));
        if (!IsDurableIn(before) && !IsDurableIn(raft.Configuration) && !IsDurableIn(offeredIn))
            Fail("I10 only what is durable on a quorum is committed", $"node {node.Label} commits {entry.Position} ({entry.Kind}), which is not durable on a quorum");
        if (entry.Kind == EntryKind.Command)
            CommandCommitted(node, entry);
        CommittedLog.Add(entry, raft.Term);
        supervisor.Membership.CommittedUpTo(entry.Position);
        if (entry.Kind == EntryKind.Configuration)
            MembersChanged(node, entry);
    }

    // A client would notice a second effect only if its write is not idempotent, and it reads the key before the next write.
    private void CommandCommitted(SimulatedNode node, in Entry entry)
    {
        var proposal = CommandCodec.ReadProposal(entry.Payload.Span);
        if (CommittedLog.Holds(proposal))
            Fail("I13 a write is committed once", $"node {node.Label} commits {entry.Position}, which repeats an earlier entry");
        if (refused.Contains(proposal))
            Fail("I13 what is refused is not committed", $"node {node.Label} commits {entry.Position}, which a client was told had failed");
    }

    // I9: every majority of a configuration must overlap with every majority of the next one.
    private void MembersChanged(SimulatedNode node, in Entry entry)
    {
        var members = Configuration.Decode(entry.Payload.Span);
        if (supervisor.Membership.Newest is { } former && !Meet(former, members))
            Fail("I9 consecutive quorums overlap", $"node {node.Label} commits {entry.Position}, which changes voters in one step");
        if (supervisor.Membership.Committed(entry.Position, members) is { } returned)
            Fail("I9 removed members never return", $"node {node.Label} commits {entry.Position}, which adds {returned} again");
    }

    private static bool Meet(Configuration former, Configuration next) =>
        former.IsJoint ? !next.IsJoint && next.Voters.SetEquals(former.Voters) : (next.IsJoint ? next.OutgoingVoters : next.Voters).SetEquals(former.Voters);

    /// <summary>I5, I7: readers of a node see the state at this position.</summary>
    public void Applied(SimulatedNode node, LogPosition applied, long revision)
    {
        if (!CommittedLog.Holds(applied))
            Fail("I5 state machine safety", $"node {node.Label} has applied {applied}, which is not what was committed");
        if (revisions.TryGetValue(applied.Index.Value, out var known) && known != revision)
            Fail("I7 one revision at one index", $"node {node.Label} is at revision {revision} at index {applied.Index}, another node was at {known}");
        revisions[applied.Index.Value] = revision;
    }

    /// <summary>I17: a node's log durably begins after this index. A power cut would show a gap only if it came before the next flush.</summary>
    public void LogTruncated(SimulatedNode node, LogIndex start)
    {
        if (DurableManifest(node)?.Applied.Index is { } applied && applied < start)
            Fail("I17 the log is truncated only behind durable tables", $"the log of node {node.Label} begins after {start}, and its tables end at {applied}");
    }

    /// <summary>The node's disk no longer shows what it has promised. What the node commits and when it leads is still checked.</summary>
    public void RolledBack(SimulatedNode node) => rolledBack.Add(node);

    public bool IsSound(SimulatedNode node) => supervisor.IsSound(node) && !rolledBack.Contains(node);

    private void Acknowledged(SimulatedNode node, ProposalId proposal)
    {
        if (!CommittedLog.Holds(proposal))
            Fail("I8 what is acknowledged is committed", $"node {node.Label} acknowledged a write that no committed entry holds");
    }

    private void Refused(SimulatedNode node, ProposalId proposal)
    {
        refused.Add(proposal);
        if (CommittedLog.Holds(proposal))
            Fail("I13 what is refused is not committed", $"node {node.Label} refused a write that a committed entry holds");
    }

    // A client would notice a stale state only if it happened to read a key that the missing entries have changed.
    private Action<LogIndex> ReadBegins(SimulatedNode node)
    {
        var due = CommittedLog.Last;
        return applied =>
        {
            if (applied < due)
                Fail("I27 reads are not stale", $"node {node.Label} serves a read at {applied}, but {due} was committed before it began");
        };
    }

    private void FollowDisk(SimulatedNode node, NodeObserver watch)
    {
        var shadow = new DurableLog(node.Label, written);
        watch.Disk = shadow;
        node.Disk.Synced = (path, file) =>
        {
            shadow.Synced(path, file);
            if (shadow.Contradiction is { } wrong && IsSound(node))
                Fail("I3 log matching", wrong);
            if (path == LogStart.Path && IsSound(node))
                LogTruncated(node, shadow.Start);
        };
    }

    // Null if there is none, or a fault has corrupted it.
    private static Manifest? DurableManifest(SimulatedNode node)
    {
        if (node.Disk.Image.Durable.Files.GetValueOrDefault(ManifestFile.Path) is not { } file)
            return null;
        var bytes = new byte[file.Length];
        file.ReadDurable(bytes, 0);
        try
        {
            return Manifest.Parse(bytes, ManifestFile.Path);
        }
        catch (DamagedFileException)
        {
            return null;
        }
    }

    private static bool IsQuorum(Configuration voters, Func<NodeId, bool> counts) =>
        IsMajority(voters.Voters, counts) && (!voters.IsJoint || IsMajority(voters.OutgoingVoters, counts));

    private static bool IsMajority(System.Collections.Immutable.ImmutableSortedSet<NodeId> voters, Func<NodeId, bool> counts) => voters.Count(counts) > voters.Count / 2;

    // A damaged disk does not show what it once promised, so nodes on such disks are not checked.
    private bool HoldsDurably(NodeId id, Entry entry) =>
        disks.TryGetValue(id, out var known) && (known.Disk.Holds(entry.Index, entry.Term) || !IsSound(known.Machine));

    private bool VotedFor(NodeId id, RaftNode candidate) =>
        disks.TryGetValue(id, out var known)
        && (!IsSound(known.Machine) || known.Disk.HardState.Term > candidate.Term
            || (known.Disk.HardState.Term == candidate.Term && known.Disk.HardState.Vote == candidate.Id));
}
