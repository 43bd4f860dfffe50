using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Coverage;
using Lutra.Simulation.Machine.Scheduling;
using Lutra.Simulation.Runs.Mistakes;
using Lutra.Standby.Takeover;

namespace Lutra.Simulation.Runs.Takeovers;

/// <summary>Strikes at random times, and just before or after a step of a takeover is sent. Each fault ends by itself.</summary>
internal sealed class TakeoverFaults(MistakeWorld world, SourceModel source, Random random)
{
    private readonly double stepRate = random.LogUniform(0.03, 0.3);

    public bool IsOn { get; set; }

    public void BeforeStep(SimulatedNode node, TakeoverStep step)
    {
        // A step is sent after a millisecond. Steps that occur seldom are struck more often.
        var isRare = step is TakeoverStep.Propose { Command: PromoteCommand or DivergedCommand };
        if (random.Chance(isRare ? 0.6 : stepRate))
            world.Cluster.Scheduler.After(TimeSpan.FromMilliseconds(random.LogUniform(0.5, 5)), () => Strike(node, step));
    }

    /// <param name="step">What the node is doing, if that is known.</param>
    public void Strike(SimulatedNode node, TakeoverStep? step = null)
    {
        if (!IsOn || SimulatedFollower.StateOf(node) is not { } state)
            return;
        switch (random.Next(9))
        {
            case 0 or 1:
                TakeoverCoverage.Crashed(TakeoverCoverage.OneNode, state.Phase);
                TakeoverCoverage.CrashedAt(step);
                world.Crash(node);
                Later(() => world.Start(node));
                break;
            case 2:
                TakeoverCoverage.Crashed(TakeoverCoverage.AllNodes, state.Phase);
                TakeoverCoverage.CrashedAt(step);
                world.Crash(world.Machines);
                foreach (var machine in world.Machines)
                    Later(() => world.Start(machine));
                break;
            case 3:
                TakeoverCoverage.Crashed(TakeoverCoverage.Source, state.Phase);
                world.Note(null, "the source crashes");
                source.Crash();
                Later(source.Start);
                break;
            case 4:
                world.Note(node, "pauses");
                node.Pause();
                Later(node.Resume);
                break;
            case 5:
                world.Note(node, "is cut off from its peers, but not from the source");
                world.Cluster.Network.Isolate(node.Host);
                Later(world.Cluster.Network.HealAll);
                break;
            case 6:
                world.Note(null, "the source is compacted, and its users change");
                (source.Compacted, source.Accounts) = (source.Revision, source.Accounts + 1);
                break;
            case 7:
                world.Note(null, "another cluster answers at the source's address");
                source.IsReplaced = true;
                Later(() => source.IsReplaced = false);
                break;
            default:
                TakeoverScript.Command(world, node, TakeoverAction.Abort);
                break;
        }
    }

    private void Later(Action heal) =>
        world.Cluster.Scheduler.After(random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(4)), heal);
}
