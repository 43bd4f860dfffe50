using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>
/// Slows a process down by a factor of ten to a hundred: it repeatedly pauses for some milliseconds and runs for one or two. It is too
/// alive to be declared dead, and too slow to keep up.
/// </summary>
internal sealed class SlowNodeFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "slow-node";

    public override void Strike()
    {
        if (Context.AnyRunning(Random) is not { } node || Context.Supervisor.IsMarkedSlow(node))
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
        var still = Random.LogUniform(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100));
        Context.Note(node, $"runs a millisecond or two, then stalls for {still.TotalMilliseconds:F0} ms, for {length.TotalSeconds:F2} s");
        Context.Supervisor.MarkSlow(node);
        Stutter(node, node.Process!, Context.Scheduler.Now + length, still);
    }

    private void Stutter(SimulatedNode node, SimulatedProcess process, TimeSpan until, TimeSpan still)
    {
        var isOver = Context.IsOver || Context.Scheduler.Now >= until;
        if (isOver || node.Process != process || !process.IsAlive || node.IsPaused)
        {
            Context.Supervisor.ClearSlow(node);
            return;
        }

        node.Pause();
        Context.Scheduler.After(still, () =>
        {
            if (node.Process == process && !Context.IsOver)
                node.Resume();
            Context.Scheduler.After(TimeSpan.FromMilliseconds(1 + Random.NextDouble()), () => Stutter(node, process, until, still));
        });
    }

    protected override void HealNode(SimulatedNode node)
    {
        if (Context.Supervisor.IsMarkedSlow(node) && node.IsPaused)
            node.Resume();
    }
}
