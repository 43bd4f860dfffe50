using Lutra.Node.Model.Reports;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Mistakes;

namespace Lutra.Simulation.Runs.Slowness;

/// <summary>Slow links, pauses and a cut link that last. Leadership moves once if the leader is affected, and otherwise stays.</summary>
internal static class SlowMemberScript
{
    public const string Title = "lasting-slow-member";

    public static void Run(MistakeWorld world)
    {
        if (world.Random.Chance(0.2))
            Cut(world);
        else if (world.Random.Chance(0.5))
            Slow(world, SlowMember.Link, node => world.Cluster.DelayLinks(node, Draw(world, 15, 200)));
        else
            Slow(world, SlowMember.Pauses, node => world.Cluster.Starve(node, Draw(world, 110, 500)));
    }

    /// <summary>Adds <paramref name="delay"/> to both directions of all links of a node.</summary>
    public static void DelayLinks(this SimulatedCluster cluster, SimulatedNode node, TimeSpan delay) =>
        cluster.SlowLinks(node, TimeSpan.FromDays(1), delay, bytesPerMillisecond: 1_000_000);

    /// <summary>From now on the node stops for <paramref name="pause"/>, runs for a quarter of that, and so on.</summary>
    public static void Starve(this SimulatedCluster cluster, SimulatedNode node, TimeSpan pause)
    {
        node.Pause();
        cluster.Scheduler.After(pause, node.Resume);
        cluster.Scheduler.After(pause * 1.25, () => cluster.Starve(node, pause));
    }

    private static TimeSpan Draw(MistakeWorld world, int millisMin, int millisMax) =>
        world.Random.LogUniform(TimeSpan.FromMilliseconds(millisMin), TimeSpan.FromMilliseconds(millisMax));

    private static void Cut(MistakeWorld world)
    {
        var cluster = new SlowCluster(world);
        foreach (var follower in cluster.ChooseMinority(withLeader: false))
        {
            world.Note(follower, "its link to the leader is cut from now on");
            world.Cluster.Network.CutBoth(world.Cluster.Leader!.Host, follower.Host);
        }

        cluster.RequireFast(world.Members, electionsMax: 1);
    }

    private static void Slow(MistakeWorld world, string cause, Action<SimulatedNode> slowDown)
    {
        var cluster = new SlowCluster(world);
        var withLeader = world.Random.Chance(0.7);
        var slow = cluster.ChooseMinority(withLeader);
        foreach (var node in slow)
        {
            world.Note(node, $"is slow from now on ({cause})");
            slowDown(node);
        }

        SimulatedNode[] others = [.. world.Members.Except(slow)];
        cluster.RequireFast(others, electionsMax: withLeader ? 1 : 0);
        world.Run(seconds: 5);
        var named = others[0].Loop!.Replica!.Latency.SlowMembers.Select(member => (member.Name, member.Cause)).ToHashSet();
        if (!named.SetEquals(slow.Select(node => (node.Label, cause))))
            throw new ViolationException($"{SlowCluster.Invariant}: the members reported as slow are [{string.Join(", ", named)}]");
    }
}
