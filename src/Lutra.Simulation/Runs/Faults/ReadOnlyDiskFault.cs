using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>The file system becomes read-only, as after a kernel error, until it is mounted again.</summary>
internal sealed class ReadOnlyDiskFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30))
{
    public const string Title = "read-only-disk";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var disk = node.Disk;
        if (disk.Faults.IsReadOnly)
            return;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
        Context.Note(node, $"its disk rejects writes for {length.TotalSeconds:F2} s");
        Context.Supervisor.ExpectDiskError(node);
        disk.Faults.IsReadOnly = true;
        Context.Scheduler.After(length, () => disk.Faults.IsReadOnly = false);
    }

    protected override void HealNode(SimulatedNode node) => node.Disk.Faults.IsReadOnly = false;
}
