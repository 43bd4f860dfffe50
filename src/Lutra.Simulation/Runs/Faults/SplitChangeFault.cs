using Lutra.Raft;
using Lutra.Raft.Quorum;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Partitions the network at the moment when the voters change: the leader and a majority of the new voters on one side, the others on the
/// other. Often it also pauses the leader for about as long as an election takes (pitfalls M03, R03, R04).
/// </summary>
internal sealed class SplitChangeFault(FaultContext context) : Fault(context, Title)
{
    public const string Title = "split-change";

    public override void Start() => Context.Supervisor.Membership.JointConfigurationStarted = members => Context.Scheduler.After(TimeSpan.Zero, () =>
    {
        if (!Context.IsOver && Random.Next(3) > 0 && Context.Cluster.Leader is { IsPaused: false } leader)
            Split(leader, members);
    });

    private void Split(SimulatedNode leader, Configuration members)
    {
        var nodes = Context.Cluster.Nodes.ToArray();
        Random.Shuffle(nodes);
        var sides = nodes.ToLookup(IsWithLeader(leader, nodes, members));
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3));
        if (Random.Next(3) > 0)
        {
            var still = Random.LogUniform(TimeSpan.FromMilliseconds(leader.Options.ElectionTimeoutMillis / 2), TimeSpan.FromMilliseconds(3 * leader.Options.ElectionTimeoutMillis));
            length += still;
            Context.PauseFor(leader, still);
        }

        Context.Note(leader, $"voters change, and {Hosts(true)} are cut off from {Hosts(false)} for {length.TotalSeconds:F2} s");
        foreach (var one in sides[true])
        {
            foreach (var other in sides[false])
                Context.Network.CutBoth(one.Host, other.Host);
        }

        Context.Later(length, Context.Network.HealAll);

        string Hosts(bool withLeader) => string.Join(' ', sides[withLeader].Select(node => node.Label));
    }

    // The leader's side has the smallest majority of the new voters, newcomers first. The other side has as many old voters as possible.
    private Func<SimulatedNode, bool> IsWithLeader(SimulatedNode leader, SimulatedNode[] nodes, Configuration members)
    {
        if (Random.Next(4) == 0)
            return node => node == leader || node == nodes[0];
        var incoming = nodes.Where(node => IdOf(node) is { } id && members.Voters.Contains(id))
            .OrderBy(node => node == leader ? 0 : members.OutgoingVoters.Contains(IdOf(node)!.Value) ? 2 : 1).Take(Majority.Of(members.Voters.Count)).ToArray();
        return node => node == leader || incoming.Contains(node);
    }

    private static NodeId? IdOf(SimulatedNode node) => node.Loop?.Replica?.Raft.Id;

    public override void Heal() => Context.ResumeAll();
}
