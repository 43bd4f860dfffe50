using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>
/// A cluster for one mistake of an operator, and what the operator can do with it. Each call runs the simulator until it is done, and
/// throws <see cref="ViolationException"/> as soon as an invariant is broken.
/// </summary>
internal sealed class MistakeWorld
{
    private static readonly TimeSpan step = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(60);

    private readonly Supervisor supervisor;
    private readonly InvariantChecker invariants;
    private readonly List<SimulatedNode> strangers = [];
    private readonly List<Func<string?>> rules = [];

    public MistakeWorld(Scenario scenario, string mistake)
    {
        var seed = (ulong)(uint)StreamSeed.For(scenario.Seed, mistake);
        Random = new Random(StreamSeed.For(seed, "operator"));
        IsAutomatic = Random.Chance(0.5);
        Cluster = new SimulatedCluster(seed, scenario.Voters >= 5 ? 5 : 3, options => options with { AutoMembership = IsAutomatic });
        supervisor = new Supervisor(Cluster, scenario with { Faults = [] }, Timeline);
        invariants = new InvariantChecker(Cluster, supervisor, Note);
        Writes = new AcknowledgedWrites(Cluster, Cluster.Scheduler.RandomFor("writes"));
    }

    public Random Random { get; }

    public bool IsAutomatic { get; }

    public SimulatedCluster Cluster { get; }

    /// <summary>The machines of the cluster. None of them may ever stop by itself (I16).</summary>
    public IReadOnlyList<SimulatedNode> Members => Cluster.Nodes;

    public IEnumerable<SimulatedNode> Machines => Members.Concat(strangers);

    public AcknowledgedWrites Writes { get; }

    public List<TimelineEntry> Timeline { get; } = [];

    public int Majority => (Members.Count / 2) + 1;

    public void Note(SimulatedNode? node, string what) => Timeline.Add(new TimelineEntry(Cluster.Scheduler.Now, node?.Label ?? "", what));

    /// <summary>Starts all members with the same list.</summary>
    public void Create()
    {
        Cluster.StartAll();
        Open();
    }

    /// <summary>Starts the first member with a list of itself, and lets the others join one by one, as kubeadm does.</summary>
    public void Grow()
    {
        foreach (var (count, node) in Members.Select((node, index) => (index + 1, node)))
        {
            node.JoinThrough([.. Members.Take(count).Select(AddressOf)], asks: count > 1);
            node.Start();
            Until(() => Settled?.Voters.Count == count, $"node {node.Label} does not join");
        }

        Open();
    }

    /// <summary>An empty machine outside the cluster, which is not started yet. It may stop by itself.</summary>
    public SimulatedNode AddMachine(LutraNodeOptions options)
    {
        var machine = new SimulatedNode(Cluster.Scheduler, Cluster.Network, options, $"stranger {strangers.Count}");
        strangers.Add(machine);
        return machine;
    }

    /// <summary>The same with a copy of a member's directory. Clients take it for that member, and it must never take part.</summary>
    public SimulatedNode AddCopy(LutraNodeOptions options, SavedDisk disk)
    {
        var copy = AddMachine(options);
        copy.Disk.Restore(disk);
        Writes.Endpoints.Add(copy);
        Forbid(() => copy.Loop?.Replica?.Raft.Leader is not null, "I19 a copy stays out", $"the copy of node {copy.Label} has a leader");
        return copy;
    }

    /// <summary>Checks the invariants on a machine that is about to join.</summary>
    public void Watch(SimulatedNode machine) => invariants.Watch(machine);

    /// <summary>From now on <paramref name="isBroken"/> must never be true.</summary>
    public void Forbid(Func<bool> isBroken, string invariant, string what) => rules.Add(() => isBroken() ? $"{invariant}: {what}" : null);

    /// <summary>From now on <paramref name="findViolation"/> must return null.</summary>
    public void Forbid(Func<string?> findViolation) => rules.Add(findViolation);

    public SimulatedNode[] Shuffled(IEnumerable<SimulatedNode> nodes)
    {
        var shuffled = nodes.ToArray();
        Random.Shuffle(shuffled);
        return shuffled;
    }

    public void Start(params IEnumerable<SimulatedNode> nodes)
    {
        foreach (var node in nodes.Where(node => !node.IsUp))
        {
            Note(node, $"starts at {node.Host}");
            node.Start();
        }
    }

    /// <summary>Kills each node or cuts its power.</summary>
    public void Crash(params IEnumerable<SimulatedNode> nodes)
    {
        foreach (var node in nodes.Where(node => node.IsUp))
        {
            var losesPower = Random.Chance(0.5);
            Note(node, $"{(losesPower ? "loses power" : "is killed")} at {node.Host}");
            if (losesPower)
                node.PowerCut();
            else
                node.Kill();
        }
    }

    public void Restart(SimulatedNode node)
    {
        Crash(node);
        Start(node);
    }

    /// <summary>Stops a member and puts an older copy of its disk back.</summary>
    public void RollBack(SimulatedNode member, SavedDisk copy)
    {
        Crash(member);
        Note(member, "is rolled back");
        member.Disk.Restore(copy);
        invariants.RolledBack(member);
    }

    /// <summary>Gives the place of a member to the empty node at its address, as the manual says.</summary>
    public void Replace(SimulatedNode member)
    {
        while (!IsAutomatic && Change(new ReplaceMember(member.Label)).Error is not null)
            Run(seconds: 1);
        Start(member);
    }

    public MemberChangeOutcome Change(MemberChange change)
    {
        Until(() => Settled is not null, $"there is no leader to ask for {change}");
        MemberChangeOutcome? outcome = null;
        Cluster.Leader!.Requests.ChangeMembers(change, answer => outcome = answer);
        Until(() => outcome is not null, $"{change} is not answered");
        Note(null, $"{change}: {outcome!.Message ?? "done"}");
        return outcome;
    }

    /// <summary>Waits until a write that begins after this call is acknowledged.</summary>
    public void RequireWrite()
    {
        var next = Writes.Started + 1;
        Writes.IsPaused = false;
        Until(() => Writes.LastAcknowledged >= next, "no write is acknowledged");
    }

    /// <summary>Waits until all members vote at their own addresses, and checks that each has every acknowledged write.</summary>
    public void RequireHealthy()
    {
        Until(() => Settled is { } members && Members.All(node => Votes(node, members)), "the members do not all vote");
        RequireWrite();
        var (commit, acknowledged) = (invariants.CommittedLog.Last, Writes.Acknowledged.ToArray());
        Until(() => Members.All(node => node.Loop?.Replica?.Keyspace.Applied.Index >= commit), "the members do not catch up");
        foreach (var node in Members)
        {
            if (AcknowledgedWrites.FindMissing(node, acknowledged) is { } missing)
                throw new ViolationException($"I8 no acknowledged write is lost: node {node.Label} lacks write {missing}");
        }
    }

    public void RequireReport(SimulatedNode node, RefusalKind kind) => Until(
        () => node.Loop?.Formation.Guard.Refusals.Any(report => report.Kind == kind) == true, $"node {node.Label} does not report {kind}");

    public void Run(double seconds)
    {
        var end = Cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        Until(() => Cluster.Scheduler.Now >= end, "time stands still");
    }

    public void RunUpTo(double seconds) => Run(seconds * Random.NextDouble());

    public void Until(Func<bool> condition, string otherwise)
    {
        for (var end = Cluster.Scheduler.Now + timeout; !condition(); Check())
        {
            if (Cluster.Scheduler.Now >= end || Cluster.Scheduler.Now >= 20 * timeout)
                throw new ViolationException($"liveness: {otherwise}: {string.Join("; ", Machines.Select(NodeSummary.Describe))}");
            Cluster.Scheduler.RunFor(step);
        }
    }

    public static string AddressOf(SimulatedNode node) => node.Options.EffectivePeerAddress;

    /// <summary>The leader's configuration if it is committed and not joint, else null.</summary>
    private Configuration? Settled =>
        Cluster.Leader?.Loop?.Replica?.Raft is { CommittedInTerm: true, Configuration.IsJoint: false } raft
        && raft.ConfigurationIndex <= raft.Commit
            ? raft.Configuration
            : null;

    private static bool Votes(SimulatedNode node, Configuration members) => node.Loop?.Replica?.Raft is { Leader: not null } raft
        && members.MemberOf(raft.Id) is { Role: MemberRole.Voter } member && member.PeerAddress == AddressOf(node);

    private void Open()
    {
        Until(() => Settled is not null, "there is no cluster");
        Writes.Start(Cluster.Leader!.Loop!.Replica!.Cluster);
        RequireHealthy();
    }

    private void Check()
    {
        var violation = Writes.Violation ?? rules.Select(rule => rule()).FirstOrDefault(found => found is not null);
        if ((violation ?? invariants.Violation ?? supervisor.Violation) is { } first)
            throw new ViolationException(first);
    }
}

/// <summary>Ends the script of a mistake.</summary>
internal sealed class ViolationException(string violation) : Exception(violation);
