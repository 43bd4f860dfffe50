using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>A disk accepts writes, but no sync completes for a while (pitfall D10).</summary>
internal sealed class StuckDiskFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(30))
{
    public const string Title = "stuck-disk";

    public override void Strike()
    {
        if (Context.AnyRunning(Random) is not { Disk: { Faults.StallSyncs: false } disk } node)
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(300), TimeSpan.FromSeconds(40));
        Context.Note(node, $"its disk is stuck for {length.TotalSeconds:F2} s");
        Context.Supervisor.ExpectDiskError(node);
        disk.Faults.StallSyncs = true;
        Context.Scheduler.After(length, () => disk.Faults.StallSyncs = false);
    }

    protected override void HealNode(SimulatedNode node) => node.Disk.Faults.StallSyncs = false;
}
