using Lutra.Keyspace.Commands;
using Lutra.Node.Api.Host;
using Lutra.Node.Tests.Cluster;
using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Runs;
using Lutra.Simulation.Runs.Faults;
using Lutra.Simulation.Runs.Invariants;

namespace Lutra.Node.Tests.Members;

/// <summary>
/// Runs simulated nodes as Kubernetes runs pods: with stable names, retained volumes and the current configuration at each start. Clients
/// write all the time, and the simulator's invariants are checked after every event.
/// </summary>
internal sealed class StatefulSet
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private readonly List<TimelineEntry> timeline = [];
    private readonly Scenario scenario;
    private readonly Supervisor supervisor;
    private readonly InvariantChecker invariants;
    private readonly Ledger ledger;
    private ClusterId? clusterId;

    public StatefulSet(ulong seed, int replicas, bool isAutomatic = true)
    {
        Cluster = new SimulatedCluster(seed, 7, options => options with { SegmentSizeBytes = 32 * 1024, MemtableBytes = 8 * 1024 });
        scenario = new Scenario(seed, replicas, 1, default, [], [], false, false);
        supervisor = new Supervisor(Cluster, scenario, timeline);
        invariants = new InvariantChecker(Cluster, supervisor, (node, what) => { });
        ledger = new Ledger(Cluster);
        foreach (var pod in Cluster.Nodes)
            supervisor.KeepDown(pod);
        (Listed, IsAutomatic) = (replicas, isAutomatic);
        Scale(replicas);
        RequireHealthy();
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>The number of pods in the peer list of a pod that starts now.</summary>
    public int Listed { get; set; }

    public bool IsAutomatic { get; set; }

    /// <summary>Fails the test as soon as the running pods are not a majority.</summary>
    public bool RequiresQuorum { get; set; }

    public int Replicas { get; private set; }

    private IEnumerable<SimulatedNode> Pods => Cluster.Nodes.Take(Replicas);

    public SimulatedNode this[int number] => Cluster.Nodes[number - 1];

    public static bool IsReady(SimulatedNode pod) => pod.Loop?.Replica is { Raft: { Leader: not null, Role: not RoleName.Learner } } replica && replica.AutoMembership?.NotReady is null;

    /// <summary>Starts missing pods and stops all surplus ones at once. Does not wait.</summary>
    public void Scale(int replicas, bool kills = false)
    {
        Replicas = replicas;
        foreach (var pod in Cluster.Nodes.Skip(replicas))
            Stop(pod, kills);
        StartMissing();
    }

    /// <summary>Changes the replica count and the peer list together, as a chart does.</summary>
    public void Upgrade(int replicas, bool kills = false)
    {
        var outdated = Math.Min(Replicas, replicas);
        Listed = replicas;
        Scale(replicas, kills);
        Until(() => Pods.Skip(outdated).All(IsReady));
        Restart(outdated, kills: false);
    }

    /// <summary>Restarts the first pods in descending order, each once the previous one is ready.</summary>
    public void Restart(int count, bool kills)
    {
        foreach (var pod in Pods.Take(count).Reverse())
        {
            var process = pod.Process;
            Stop(pod, kills);
            Until(() => !pod.IsUp || pod.Process != process);
            Run(seconds: 0.5);
            StartMissing();
            Until(() => IsReady(pod));
        }
    }

    public void LoseVolumes(params int[] numbers)
    {
        foreach (var number in numbers)
        {
            this[number].PowerCut();
            this[number].Wipe();
        }

        StartMissing();
    }

    public void StartMissing()
    {
        foreach (var pod in Pods.Where(pod => !pod.IsUp))
        {
            pod.Configure(options => options with { AutoMembership = IsAutomatic, Peers = [.. Cluster.Nodes.Take(Listed).Select(node => node.Options.Address)] });
            pod.Start();
        }
    }

    /// <summary>Injects the simulator's faults for a while. Pods that they stop are restarted.</summary>
    public void Disturb(int seconds, params string[] faults)
    {
        var context = new FaultContext(Cluster, scenario with { Faults = [.. faults], Area = "members" }, supervisor, timeline);
        var injector = new FaultInjector(context);
        injector.Start();
        for (var second = 0; second < seconds; second++)
        {
            Run(seconds: 1);
            StartMissing();
        }

        injector.Heal();
    }

    public void Run(double seconds)
    {
        var end = Cluster.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        Until(() => Cluster.Scheduler.Now >= end);
    }

    /// <summary>Waits until all pods are ready and the members are as expected, then checks that no acknowledged write is lost.</summary>
    /// <param name="members">Null: exactly the pods, all voters.</param>
    public void RequireHealthy(string? members = null)
    {
        Until(() => Pods.All(IsReady) && Cluster.Members() == (members ?? string.Join(' ', Pods.Select(pod => pod.Label)))
            && Pods.All(pod => Cluster.Leader!.Loop!.Replica!.Raft.Configuration.IsVoter(pod.Loop!.Replica!.Raft.Id)));
        ledger.MustWrite();
        ledger.RequireHeld($"seed {scenario.Seed}", Pods);
    }

    private void Stop(SimulatedNode pod, bool kills)
    {
        if (!kills)
            pod.Loop?.Post(() => pod.Loop!.Shutdown.Drain(NodeHost.DrainMillis, () => Cluster.Scheduler.After(TimeSpan.Zero, pod.Kill)));
        else if (pod.IsUp)
            pod.Kill();
    }

    private void Until(Func<bool> condition)
    {
        for (var step = 0; !condition(); step++)
        {
            if (step % 10 == 0 && Cluster.Leader is { } leader)
                leader.Requests.Write(new WriteCommand(new PutOperation("load"u8.ToArray(), Incompressible.Bytes(500))), null, _ => { });
            Cluster.Scheduler.RunFor(Step);
            var violation = invariants.Violation ?? supervisor.Violation
                ?? (Cluster.Nodes.Any(pod => pod.Loop?.Replica?.Cluster is { } id && id != (clusterId ??= id)) ? "a second cluster exists"
                : RequiresQuorum && !supervisor.Membership.IsMajority(pod => pod.IsUp) ? "the quorum is lost"
                : step * Step > TimeSpan.FromMinutes(2) ? "timed out"
                : null);
            if (violation is not null)
                Assert.Fail($"Seed {scenario.Seed} at {Cluster.Scheduler.Now}: {violation}. The members are {Cluster.Members()}.\n{Cluster.Story()}");
        }
    }
}
