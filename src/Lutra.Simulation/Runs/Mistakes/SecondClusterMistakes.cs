using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Mistakes;

/// <summary>Runs a second cluster with the same name and secret, and confuses the addresses of the two (pitfall N01).</summary>
internal static class SecondClusterMistakes
{
    public const string ReusedAddressTitle = "reused-address";
    public const string StalePeersTitle = "stale-peers";

    private const string Invariant = "I20 a node joins only the cluster that it is meant for";

    /// <summary>A founder of the second cluster gets an address that the first still dials, and starts before the other founders.</summary>
    public static void ReuseAddress(MistakeWorld world)
    {
        world.Create();
        var (label, address) = ("new", "reserved:2379");
        if (world.Random.Chance(0.5))
            world.Change(new AddMember(address));
        else
        {
            var gone = world.Random.OneOf(world.Members);
            (label, address) = (gone.Label, MistakeWorld.AddressOf(gone));
            gone.Kill();
        }

        var founders = Founders(world, label, address);
        var first = founders[0];
        var cluster = ClusterOf(world.Members.First(node => node.IsUp));
        world.Forbid(() => ClusterOf(first) == cluster, Invariant, $"the node at {address} joined the cluster that dialled it");
        world.Start(first);
        world.RunUpTo(seconds: 15);
        world.Start(founders);
        world.Run(seconds: 5);

        first.Kill();
        first.Configure(options => options with { CreateCluster = true });
        world.Start(first);
        world.Until(() => founders.All(node => node.Loop?.Replica?.Raft.Leader is not null), "the second cluster is not created");
        world.RequireReport(first, RefusalKind.ForeignCluster);
        first.Kill();
        world.Start(world.Members);
        world.RequireHealthy();
    }

    /// <summary>The list of a new node has an address that now belongs to the second cluster.</summary>
    public static void ListStalePeer(MistakeWorld world)
    {
        world.Create();
        var founders = Founders(world, "a", "stale:2379");
        world.Start(founders);
        world.Until(() => founders.All(node => node.Loop?.Replica?.Raft.Leader is not null), "the second cluster is not created");
        var other = ClusterOf(founders[0]);

        // If the list names ids, the stale entry gives itself away even while no other answers.
        var namesIds = world.Random.Chance(0.5);
        string[] listed = [.. world.Members.Select(node => $"{(namesIds ? $"{node.Label}=" : "")}{MistakeWorld.AddressOf(node)}")];
        string[] stale = [namesIds ? "9=stale:2379" : "stale:2379", .. listed];
        var joiner = world.AddMachine(world.Members[0].Options with { Label = "new", Address = "new:2379", Join = true, Peers = stale });
        world.Forbid(() => ClusterOf(joiner) == other, Invariant, "a new node joined the cluster at a stale address");
        foreach (var member in namesIds ? world.Members : [])
            world.Cluster.Network.CutBoth(joiner.Host, member.Host);
        world.Start(joiner);
        world.Run(seconds: 5);

        world.Cluster.Network.HealAll();
        joiner.Kill();
        joiner.ListPeers(listed);
        world.Watch(joiner);
        world.Start(joiner);
        world.Until(() => joiner.Loop?.Replica?.Raft.Leader is not null, "the new node does not join with the corrected list");
        world.RequireHealthy();
    }

    private static Raft.ClusterId? ClusterOf(SimulatedNode node) => node.Loop?.Formation.Members.Cluster;

    private static SimulatedNode[] Founders(MistakeWorld world, string label, string address)
    {
        (string Label, string Address)[] places = [(label, address), ("b", "b:2379"), ("c", "c:2379")];
        var options = world.Members[0].Options with { Peers = [.. places.Select(place => place.Address)] };
        return [.. places.Select(place => world.AddMachine(options with { Label = place.Label, Address = place.Address }))];
    }
}
