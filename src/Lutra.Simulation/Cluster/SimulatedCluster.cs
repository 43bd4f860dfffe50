using Lutra.Raft;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Network;

namespace Lutra.Simulation.Cluster;

/// <summary>A cluster of whole nodes on one thread and virtual time. The same seed and the same calls give exactly the same run.</summary>
internal sealed class SimulatedCluster
{
    /// <param name="standby">Machines beside those that create the cluster. They are not started; once started, they ask to join.</param>
    public SimulatedCluster(ulong seed, int nodes, Func<LutraNodeOptions, LutraNodeOptions>? adjust = null, int standby = 0)
    {
        Scheduler = new SimulatedScheduler(seed);
        Network = new NetworkFabric(Scheduler);
        var addresses = Enumerable.Range(1, nodes).Select(AddressOf).ToArray();
        Founders = [.. Enumerable.Range(1, nodes).Select(number => Add(number, nodes == 1 ? [] : addresses, join: false, adjust))];
        Nodes = [.. Founders, .. Enumerable.Range(nodes + 1, standby).Select(number => Add(number, addresses, join: true, adjust))];
    }

    public SimulatedScheduler Scheduler { get; }

    public NetworkFabric Network { get; }

    /// <summary>All machines.</summary>
    public IReadOnlyList<SimulatedNode> Nodes { get; }

    /// <summary>The machines that create the cluster.</summary>
    public IReadOnlyList<SimulatedNode> Founders { get; }

    /// <summary>The leader of the highest term, or null.</summary>
    public SimulatedNode? Leader =>
        Nodes.Where(node => node.Loop?.Replica?.Raft.Role == RoleName.Leader).MaxBy(node => node.Loop!.Replica!.Raft.Term.Value);

    public void StartAll()
    {
        foreach (var node in Founders)
            node.Start();
    }

    /// <summary>Slows both directions of all links of a node; see <see cref="NetworkFabric.Slow"/>.</summary>
    public void SlowLinks(SimulatedNode node, TimeSpan duration, TimeSpan delay, long bytesPerMillisecond)
    {
        foreach (var other in Nodes.Where(other => other != node))
        {
            Network.Slow(node.Host, other.Host, duration, delay, bytesPerMillisecond);
            Network.Slow(other.Host, node.Host, duration, delay, bytesPerMillisecond);
        }
    }

    private static string AddressOf(int number) => $"n{number}:2379";

    private SimulatedNode Add(int number, string[] peers, bool join, Func<LutraNodeOptions, LutraNodeOptions>? adjust)
    {
        var options = new LutraNodeOptions
        {
            Label = $"{number}",
            LabelGiven = true,
            Address = AddressOf(number),
            Peers = peers,
            Join = join,
            SegmentSizeBytes = 256 * 1024,
            MemtableBytes = 128 * 1024,
        };
        return new SimulatedNode(Scheduler, Network, adjust?.Invoke(options) ?? options);
    }
}
