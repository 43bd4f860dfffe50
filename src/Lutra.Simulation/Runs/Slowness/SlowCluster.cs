using Lutra.Raft;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Runs.Slowness;

/// <summary>What the scripts with lasting slowness share: a cluster that is measured while healthy, and again after the fault.</summary>
internal sealed class SlowCluster
{
    public const string Invariant = "I23 a slow minority does not slow clients";

    private const int SettleSeconds = 10;

    private readonly MistakeWorld world;
    private readonly TimeSpan interval;
    private readonly Latencies healthy;
    private readonly Term healthyTerm;

    /// <summary>Creates the cluster of <paramref name="world"/> and measures it.</summary>
    public SlowCluster(MistakeWorld world)
    {
        this.world = world;
        world.Create();
        interval = world.Random.LogUniform(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(100));
        healthy = Latencies.Measure(world, world.Members, interval);
        healthyTerm = HighestTerm;
    }

    private Term HighestTerm => new(world.Members.Max(node => node.Loop?.Replica?.Raft.Term.Value ?? 0));

    /// <summary>One of three voters, or two of five.</summary>
    public SimulatedNode[] ChooseMinority(bool withLeader)
    {
        var leader = world.Cluster.Leader!;
        var followers = world.Shuffled(world.Members.Where(node => node != leader));
        return [.. (withLeader ? followers.Prepend(leader) : followers).Take(world.Members.Count - world.Majority)];
    }

    /// <summary>Ten seconds from now, clients of <paramref name="nodes"/> must be served about as fast as before the fault.</summary>
    /// <param name="electionsMax">Since the cluster was healthy. A transfer of leadership is one.</param>
    public void RequireFast(IReadOnlyList<SimulatedNode> nodes, int electionsMax)
    {
        world.Run(SettleSeconds);
        var found = Latencies.Measure(world, nodes, interval);
        if (!found.Puts.IsCloseTo(healthy.Puts) || !found.Reads.IsCloseTo(healthy.Reads))
            throw new ViolationException($"{Invariant}: {found}; without the fault {healthy}");
        if (HighestTerm.Value - healthyTerm.Value > (ulong)electionsMax)
            throw new ViolationException($"{Invariant}: the term rose from {healthyTerm} to {HighestTerm}");
    }
}
