using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Another program fills a disk and frees the space after a while (pitfall D09).</summary>
internal sealed class FullDiskFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20))
{
    public const string Title = "full-disk";

    public override void Strike()
    {
        var node = Context.AnyNode(Random);
        var disk = node.Disk;
        var left = (long)Random.LogUniform(1, 512 * 1024) - 1;
        var length = Random.LogUniform(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(20));
        Context.Note(node, $"{left} bytes left on its disk for {length.TotalSeconds:F2} s");
        Context.Supervisor.ExpectDiskError(node);
        disk.Faults.QuotaBytes = disk.UsedBytes + left;
        Context.Scheduler.After(length, () => disk.Faults.QuotaBytes = null);
    }

    protected override void HealNode(SimulatedNode node) => node.Disk.Faults.QuotaBytes = null;
}
