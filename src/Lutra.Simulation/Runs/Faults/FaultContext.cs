using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Network;
using Lutra.Simulation.Workloads;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>What a fault can act on.</summary>
internal sealed class FaultContext(SimulatedCluster cluster, Scenario scenario, Supervisor supervisor, List<TimelineEntry> timeline)
{
    public SimulatedCluster Cluster => cluster;

    public Scenario Scenario => scenario;

    public Area Area { get; } = Area.Of(scenario.Area);

    /// <summary>Restarts nodes, and knows which stops and losses are expected.</summary>
    public Supervisor Supervisor => supervisor;

    public SimulatedScheduler Scheduler => cluster.Scheduler;

    public NetworkFabric Network => cluster.Network;

    /// <summary>That of the clients.</summary>
    public RequestBudget Budget { get; } = new(cluster.Scheduler);

    /// <summary>Faults have ended for good.</summary>
    public bool IsOver { get; set; }

    public SimulatedNode AnyNode(Random random) => cluster.Nodes[random.Next(cluster.Nodes.Count)];

    /// <summary>A running node that is not paused, often the leader; null if there is none.</summary>
    public SimulatedNode? AnyRunning(Random random)
    {
        if (random.Next(3) == 0 && cluster.Leader is { IsPaused: false } leader)
            return leader;
        var node = AnyNode(random);
        return node.IsUp && !node.IsPaused ? node : null;
    }

    /// <summary>Runs <paramref name="action"/> after <paramref name="delay"/>, unless faults have ended by then.</summary>
    public void Later(TimeSpan delay, Action action) => Scheduler.After(delay, () =>
    {
        if (!IsOver)
            action();
    });

    /// <summary>Pauses the node's process for this long, or until faults end.</summary>
    public void PauseFor(SimulatedNode node, TimeSpan length)
    {
        var process = node.Process;
        Note(node, $"paused for {length.TotalSeconds:F2} s");
        node.Pause();
        Later(length, () =>
        {
            if (node.Process == process)
                node.Resume();
        });
    }

    /// <summary>Resumes all paused processes.</summary>
    public void ResumeAll()
    {
        foreach (var node in cluster.Nodes)
        {
            if (node.IsPaused)
                node.Resume();
        }
    }

    public void Note(SimulatedNode? node, string what) => timeline.Add(new TimelineEntry(Scheduler.Now, node?.Label ?? "", what));
}
