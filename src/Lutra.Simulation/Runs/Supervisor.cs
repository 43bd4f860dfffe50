using Lutra.Node.Replica.Context;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Faults;
using Lutra.Storage.Files;

namespace Lutra.Simulation.Runs;

/// <summary>
/// Manages the machines: restarts nodes, and knows which stops are the right response to a fault. Any other stop is a bug.
/// </summary>
internal sealed class Supervisor
{
    // Requests end earlier. This allows for what is queued behind a pause or a blocked link.
    private static readonly TimeSpan removalTakesAtMost = TimeSpan.FromSeconds(40);

    private readonly SimulatedCluster cluster;
    private readonly Scenario scenario;
    private readonly List<TimelineEntry> timeline;
    private readonly Random random;
    // By label, sorted.
    private readonly SortedSet<string> diskErrors = new(StringComparer.Ordinal);
    private readonly SortedSet<string> misreads = new(StringComparer.Ordinal);
    private readonly SortedSet<string> slow = new(StringComparer.Ordinal);
    private readonly SortedSet<string> damaged = new(StringComparer.Ordinal);
    private readonly SortedSet<string> wiped = new(StringComparer.Ordinal);
    private readonly SortedSet<string> mustRefuseLog = new(StringComparer.Ordinal);
    private readonly SortedSet<string> leftDown = new(StringComparer.Ordinal);
    private readonly SortedSet<string> away = new(StringComparer.Ordinal);
    private readonly SortedSet<string> vacant = new(StringComparer.Ordinal);
    private readonly List<DamagedTable> damagedTables = [];
    private readonly List<WrongValue> wrongValues = [];
    // Until when each may still be done.
    private readonly SortedDictionary<MemberId, TimeSpan> removals = [];
    private readonly TimeSpan restartMax;
    private bool isClosed;
    private bool hadWrongValue;

    public Supervisor(SimulatedCluster cluster, Scenario scenario, List<TimelineEntry> timeline)
    {
        (this.cluster, this.scenario, this.timeline) = (cluster, scenario, timeline);
        Membership = new Membership(cluster.Founders);
        vacant.UnionWith(cluster.Nodes.Except(cluster.Founders).Select(node => node.Label));
        random = cluster.Scheduler.RandomFor("operator");
        restartMax = random.LogUniform(TimeSpan.FromMilliseconds(50), Area.Of(scenario.Area).RestartsWithin);
        foreach (var node in cluster.Nodes)
        {
            node.Stopped = reason => OnStopped(node, reason);
            node.Repairs = reason => OnRepair(node, reason);
        }
    }

    /// <summary>A stop that no fault explains; null: none.</summary>
    public string? Violation { get; private set; }

    public Membership Membership { get; }

    /// <summary>A change of members that is under way may still remove a voter.</summary>
    public bool IsRemovalOpen
    {
        get
        {
            foreach (var (id, until) in removals.ToArray())
            {
                if (cluster.Scheduler.Now > until || Membership.Newest?.Members.All(member => member.Id != id) == true)
                    removals.Remove(id);
            }

            return removals.Count > 0;
        }
    }

    /// <summary>Whether the node still has the undamaged disk on which it made its promises.</summary>
    public bool IsSound(SimulatedNode node) => !damaged.Contains(node.Label) && !wiped.Contains(node.Label);

    /// <summary>The next failed write or sync of the node is expected.</summary>
    public void ExpectDiskError(SimulatedNode node) => diskErrors.Add(node.Label);

    /// <summary>A read of the node may return wrong data, so it may report its disk as damaged.</summary>
    public void ExpectMisread(SimulatedNode node) => misreads.Add(node.Label);

    /// <summary>Whether its disk may have failed. Files that could not be deleted then stay until the next start.</summary>
    public bool MayHaveFailed(SimulatedNode node) => diskErrors.Contains(node.Label);

    /// <summary>The node is so slow that nothing is required of it.</summary>
    public void MarkSlow(SimulatedNode node) => slow.Add(node.Label);

    public void ClearSlow(SimulatedNode node) => slow.Remove(node.Label);

    public bool IsMarkedSlow(SimulatedNode node) => slow.Contains(node.Label);

    /// <summary>False if damage on one more node would be more than the cluster tolerates.</summary>
    public bool MayDamage(SimulatedNode node)
    {
        if (damaged.Contains(node.Label))
            return true;
        if (wiped.Contains(node.Label) || !CanLose(node))
            return false;
        damaged.Add(node.Label);
        return true;
    }

    /// <summary>Whether a table of the node may be damaged: only while a majority has undamaged ones to copy.</summary>
    public bool MayDamageTable(SimulatedNode node) =>
        IsSound(node) && Membership.MayVote(node) && !IsRemovalOpen && Membership.KeepsMajority(other => other != node && IsWhole(other));

    /// <summary>Whether this file was damaged and is not replaced yet.</summary>
    public bool IsDamaged(SimulatedNode node, string path) => damagedTables.Exists(each => each.Node == node && each.Path == path && each.IsThere);

    /// <summary>The node must heal this by itself.</summary>
    public void TableDamaged(SimulatedNode node, string path) => damagedTables.Add(new DamagedTable(node, path, node.Disk.ReadAll(path)));

    /// <summary>A node stores another value than the others, and has to heal this by itself.</summary>
    public void ValueChanged(StoredValue changed)
    {
        hadWrongValue = true;
        wrongValues.Add(new WrongValue(changed));
        FollowWrongValues();
    }

    /// <summary>Whether members have different values. No other member may fail then, because a majority must tell who is right.</summary>
    public bool HasWrongValues
    {
        get
        {
            FollowWrongValues();
            return wrongValues.Exists(each => each.Nodes.Count > 0);
        }
    }

    /// <summary>Whether a table is still in use that was damaged, or has another value than the majority.</summary>
    public bool HasDamagedTable(SimulatedNode node)
    {
        damagedTables.RemoveAll(each => !each.IsThere);
        FollowWrongValues();
        return damagedTables.Exists(each => each.Node == node) || wrongValues.Exists(each => each.Nodes.Contains(node.Label) != HasWon(each));
    }

    /// <summary>Whether a change may remove this member without stopping the cluster.</summary>
    public bool CanRemove(MemberId member) => scenario.BeyondBudget || (!IsRemovalOpen && Membership.KeepsMajority(IsWhole, member));

    /// <summary>A removal was requested. Its outcome is still unknown.</summary>
    public void RemovalAsked(MemberId member) => removals[member] = cluster.Scheduler.Now + removalTakesAtMost;

    /// <summary>The removal was done, or certainly not done.</summary>
    public void RemovalEnded(MemberId member) => removals.Remove(member);

    /// <summary>Reports a violation.</summary>
    public void ReportViolation(string what) => Violation ??= $"{what} (at {cluster.Scheduler.Now})";

    /// <summary>The node's disk has lost promised data, and the node can see it. If it goes on, it violates I15.</summary>
    public void ExpectRefusedLog(SimulatedNode node) => mustRefuseLog.Add(node.Label);

    /// <summary>Checks that no node goes on which must refuse its disk, and handles machines with new disks.</summary>
    public void CheckAll()
    {
        FollowWrongValues();
        if (cluster.Leader?.Loop?.Replica?.Maintenance.DifferentMembers.Count > 0)
            DecideWrongValues();
        foreach (var node in cluster.Nodes)
        {
            if (node.Loop?.Replica is not null && mustRefuseLog.Contains(node.Label))
                Violation ??= $"I15: node {node.Label} keeps running after losing durable log entries";
            if (!wiped.Contains(node.Label))
                continue;
            // The new node has promised nothing that it does not have.
            if (Membership.IsCommittedMember(node))
            {
                wiped.Remove(node.Label);
                if (leftDown.Contains(node.Label))
                    Reinstate(node);
            }
            else if (leftDown.Contains(node.Label) && Membership.Newest!.Members.Any(member => member.Node is null && member.PeerAddress == node.Options.EffectivePeerAddress))
                Reinstate(node);
        }
    }

    /// <summary>Replaces the disk. Returns false if that would be more than the cluster tolerates. The node must be down.</summary>
    public bool MayWipe(SimulatedNode node)
    {
        // With more new disks than a minority, the nodes would form another cluster, whatever they do.
        if (wiped.Contains(node.Label) || wiped.Count >= (scenario.Voters - 1) / 2 || (IsSound(node) && !CanLose(node)))
            return false;

        // So would a node whose cluster has shrunk to itself, because it has nobody to list as a peer.
        if (!cluster.Nodes.Any(other => other != node && Membership.IsCommittedMember(other)))
            return false;
        MakeSound(node);
        wiped.Add(node.Label);
        return true;
    }

    /// <summary>The machine belongs to no cluster. Its disk is emptied and it is kept for later.</summary>
    public void ResetMachine(SimulatedNode node)
    {
        node.Kill();
        node.Wipe();
        MakeSound(node);
        vacant.Add(node.Label);
    }

    /// <summary>Faults have ended. Nodes that are down now stay down.</summary>
    public void Close() => isClosed = true;

    /// <summary>The machine is used again.</summary>
    public void Reinstate(SimulatedNode node)
    {
        if (isClosed)
            return;
        vacant.Remove(node.Label);
        leftDown.Remove(node.Label);
        StartLater(node);
    }

    public void StartLater(SimulatedNode node) => cluster.Scheduler.After(random.LogUniform(TimeSpan.FromMilliseconds(5), restartMax), () => Start(node));

    public void Start(SimulatedNode node)
    {
        if (node.IsUp || leftDown.Contains(node.Label) || away.Contains(node.Label) || vacant.Contains(node.Label))
            return;
        timeline.Add(new TimelineEntry(cluster.Scheduler.Now, node.Label, "starts"));
        node.Start();
    }

    /// <summary>Does not restart the node any more.</summary>
    public void KeepDown(SimulatedNode node) => leftDown.Add(node.Label);

    /// <summary>Never restarts the node again.</summary>
    public void KeepAway(SimulatedNode node) => away.Add(node.Label);

    private void OnStopped(SimulatedNode node, Exception reason)
    {
        timeline.Add(new TimelineEntry(cluster.Scheduler.Now, node.Label, $"stopped by itself: {reason.Message}"));
        if (reason is SimulatedCrashException)
        {
            // Expected because of an injected disk error. Half of the time the machine loses power too.
            if (random.Next(2) == 0)
                node.PowerCut();
            StartLater(node);
        }
        else if (!IsSound(node) && reason is LutraException or IOException)
            KeepDown(node);
        else if (reason is DiskException and not DamagedFileException && diskErrors.Contains(node.Label))
            StartLater(node);
        else if (reason is DiskStuckException && MayFallBehindInSharedPause)
            StartLater(node);
        else if (IsOutside(node) && reason is LutraException { Error: LutraError.Stopped })
            KeepDown(node);
        else if (reason is IOException or LutraException && misreads.Contains(node.Label))
            StartLater(node);
        else
            Violation ??= $"I16: node {node.Label} stopped without an injected fault: {reason}";
    }

    private void OnRepair(SimulatedNode node, RepairException reason)
    {
        if (reason.Different is not null && !hadWrongValue && IsSound(node) && !scenario.BeyondBudget)
            Violation ??= $"S08: node {node.Label} reports divergent data without an injected fault";
    }

    // A node that copies the state of one with a wrong value has it as well. If they become the majority, the others must adopt it.
    private bool HasWon(WrongValue value) => Membership.IsMajority(node => value.Nodes.Contains(node.Label));

    private void FollowWrongValues()
    {
        // One that is gone may come back with a state that was sent before.
        foreach (var each in wrongValues)
            each.Follow(cluster.Nodes);
    }

    // The leader reports that there is no majority, so an operator decides.
    private void DecideWrongValues()
    {
        bool IsMajority(WrongValue value, bool isWrong) => Membership.IsMajority(node => !away.Contains(node.Label) && value.Value.IsAt(node) == isWrong);

        foreach (var value in wrongValues.Where(each => !IsMajority(each, isWrong: true) && !IsMajority(each, isWrong: false)))
        {
            foreach (var node in cluster.Nodes.Where(node => value.Value.IsAt(node) == true && StoredValue.CanBePut(node)))
            {
                timeline.Add(new TimelineEntry(cluster.Scheduler.Now, node.Label, "an operator puts the right value back"));
                value.Value.Correct(node.Loop!.Replica!);
            }
        }
    }

    // A shared pause alone must stop no node. With other faults, a node may hear of earlier commits only during the pause.
    private bool MayFallBehindInSharedPause => scenario.Faults.Length > 1 && scenario.Faults.Contains(SharedPauseFault.Title);

    // While members change, a node may learn that it was removed. Its id is known here only if it has opened its log.
    private bool IsOutside(SimulatedNode node) => scenario.Faults.Contains(MembersFault.Title) && Membership.Newest is not null && !Membership.IsCommittedMember(node);

    private bool CanLose(SimulatedNode node) =>
        scenario.BeyondBudget || (Membership.MayVote(node) && !IsRemovalOpen && Membership.KeepsMajority(other => other != node && IsWhole(other)));

    private bool IsWhole(SimulatedNode node) => IsSound(node) && !HasDamagedTable(node);

    private void MakeSound(SimulatedNode node)
    {
        foreach (var set in (SortedSet<string>[])[damaged, wiped, mustRefuseLog, diskErrors, misreads, leftDown, .. wrongValues.Select(each => each.Nodes)])
            set.Remove(node.Label);
    }
}

/// <summary>A value that some nodes have and that nobody wrote.</summary>
internal sealed record WrongValue(StoredValue Value)
{
    /// <summary>The labels of the nodes that had it when they were last read.</summary>
    public SortedSet<string> Nodes { get; } = new(StringComparer.Ordinal);

    public void Follow(IReadOnlyList<SimulatedNode> nodes)
    {
        foreach (var node in nodes)
        {
            if (Value.IsAt(node) is not { } isThere)
                continue;
            if (isThere)
                Nodes.Add(node.Label);
            else
                Nodes.Remove(node.Label);
        }
    }
}

/// <summary>A table or manifest with an injected wrong byte.</summary>
/// <param name="Content">The damaged contents of the file.</param>
internal sealed record DamagedTable(SimulatedNode Node, string Path, byte[] Content)
{
    /// <summary>True until the file was replaced.</summary>
    public bool IsThere => Node.Disk.Paths.Contains(Path) && Node.Disk.ReadAll(Path).AsSpan().SequenceEqual(Content);
}
