using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Disk;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Runs.Faults;

/// <summary>Each disk has its own speed, and sometimes becomes much slower for a while.</summary>
internal sealed class SlowDiskFault(FaultContext context)
    : RecurringFault(context, Title, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20))
{
    public const string Title = "slow-disk";

    private static readonly TimeSpan fastest = TimeSpan.FromMilliseconds(0.1);

    // The disks that existed at the start, by name. Later ones have full speed.
    private readonly SortedDictionary<string, TimeSpan> usual = new(StringComparer.Ordinal);

    public override void Start()
    {
        foreach (var node in Context.Cluster.Nodes)
            node.Disk.LatencyMax = usual[node.Disk.Name] = Random.LogUniform(fastest, TimeSpan.FromMilliseconds(60));
        base.Start();
    }

    public override void Strike()
    {
        var disk = Context.AnyNode(Random).Disk;
        var slow = Random.LogUniform(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1));
        disk.LatencyMax = slow;
        Context.Note(null, $"{disk.Name} takes up to {slow.TotalMilliseconds:F0} ms");
        Context.Scheduler.After(Random.LogUniform(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5)), () =>
        {
            // If it strikes again meanwhile, the disk stays slow until the later end.
            if (!Context.IsOver && disk.LatencyMax == slow)
                disk.LatencyMax = usual.GetValueOrDefault(disk.Name, SimulatedDisk.DefaultLatency);
        });
    }

    protected override void HealNode(SimulatedNode node) => node.Disk.LatencyMax = SimulatedDisk.DefaultLatency;
}
