using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>The storage under all nodes completes no sync for a while, as in the failover of a SAN. The disks resume one by one.</summary>
internal sealed class SharedPauseFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(8), TimeSpan.FromSeconds(40))
{
    public const string Title = "shared-pause";

    public override void Strike()
    {
        if (Context.Cluster.Nodes.Any(node => node.Disk.Faults.StallSyncs))
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(40));
        Context.Note(null, $"all disks pause for {length.TotalSeconds:F2} s");
        foreach (var node in Context.Cluster.Nodes)
        {
            var faults = node.Disk.Faults;
            var lag = Random.LogUniform(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2));
            faults.StallSyncs = true;
            Context.Scheduler.After(length + lag, () => faults.StallSyncs = false);
        }
    }

    protected override void HealNode(SimulatedNode node) => node.Disk.Faults.StallSyncs = false;
}
